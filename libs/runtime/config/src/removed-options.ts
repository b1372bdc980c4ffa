/** Options of earlier releases. A configuration that still has one is refused, with what to do instead. */
import { StartError } from '@kvstore/lifecycle';
import { flagOf, variableOf } from './config-table.ts';

export interface RemovedOption {
  /** The flat name, from which the flag and the variable are derived. */
  readonly key: string;
  readonly version: string;
  /** What the store does now, as a sentence. */
  readonly now: string;
}

export const REMOVED_OPTIONS: readonly RemovedOption[] = [
  {
    key: 'strict_rate_limits',
    version: '0.7.0',
    now: 'Rate limits count watches and all bytes of a write for every caller.',
  },
  {
    key: 'graphql_strict_inputs',
    version: '0.7.0',
    now: 'GraphQL always refuses a mutation whose guard or bound has no value.',
  },
];

/** `name` is a flag, a variable or a path in the file. Throws `StartError` if it is that of a removed option. */
export function refuseRemovedOption(name: string, origin = name): void {
  const removed = REMOVED_OPTIONS.find((option) =>
    [flagOf(option), variableOf(option), option.key].includes(name),
  );
  if (removed === undefined) return;
  throw new StartError(
    'CONFIGURATION',
    `${origin} was removed in version ${removed.version}`,
    `Remove it. ${removed.now}`,
  );
}
