/** Checks a history against all rules. */
import type { Circumstances } from '../circumstances.ts';
import type { History, Violation } from '../history.ts';
import { Rights } from '../people.ts';
import type { ChangeLog } from './change-log.ts';
import { effectViolations } from './effects.ts';
import { expiryViolations } from './expiries.ts';
import { handlerViolations } from './handler-runs.ts';
import { withMergedIncrements } from './merged-increments.ts';
import { place } from './placement.ts';
import { progressViolations } from './progress.ts';
import { rightsViolations, withLostRefusals } from './rights.ts';
import { sampleViolations } from './samples.ts';
import { watchViolations } from './watches.ts';

export function violationsOf(
  history: History,
  log: ChangeLog,
  circumstances: Pick<Circumstances, 'login' | 'limits' | 'memory'>,
): Violation[] {
  const rights = new Rights(circumstances.login);
  const claims = withMergedIncrements(log, withLostRefusals(history.claims, rights));
  const placement = place(log, claims);
  return [
    ...effectViolations(log, claims, placement),
    ...expiryViolations(log, history, placement.placed),
    ...rightsViolations(history, rights, placement.placed),
    ...watchViolations(log, history.watches),
    ...sampleViolations(history),
    ...handlerViolations(history),
    ...progressViolations(history, circumstances),
    ...history.violations,
  ];
}
