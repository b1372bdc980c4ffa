/** The rule `progress`: a call fails only for a reason that its circumstances or a fault give. */
import type { Circumstances } from '../circumstances.ts';
import { type Call, type History, overlaps, type Violation } from '../history.ts';
import { NO_ANSWER, TOKEN_FAILED } from '../wires/wire.ts';

type Limits = Pick<Circumstances, 'limits' | 'memory'>;

export const CODES_OF_FAULTS: ReadonlySet<string> = new Set([
  'COMMIT_UNKNOWN',
  'DEADLINE_EXCEEDED',
  'NO_LEADER',
  'OVERLOADED',
  'RATE_LIMITED',
  'REQUEST_TIMEOUT',
  'UNAVAILABLE',
  NO_ANSWER,
  TOKEN_FAILED,
]);

export function progressViolations(history: History, limits: Limits): Violation[] {
  return history.calls
    .filter((call) => hasFailed(call) && !isExcused(call, history, limits))
    .map((call) => {
      const when = call.call > history.aloneFrom ? 'alone after the faults' : 'unexpectedly';
      return {
        rule: 'progress',
        reason: `${call.name} failed ${when} with ${call.code}`,
        calls: [call],
      };
    });
}

/** A refusal is left to the rule `rights`. */
export function hasFailed({ code, answerCodes }: Call): boolean {
  return code !== 'OK' && code !== 'PERMISSION_DENIED' && !answerCodes.includes(code);
}

function isExcused(
  call: Call,
  { faults, aloneFrom }: History,
  { limits, memory }: Limits,
): boolean {
  const { code } = call;
  if (code === 'QUOTA_EXCEEDED') return limits === 'quota';
  if (overlaps(faults, call.call, call.return)) return CODES_OF_FAULTS.has(code);
  // A watch takes no timeout, and a busy machine can exceed the default. It has to resume.
  // The code is NO_LEADER if the time ran out before the leader had answered.
  if (call.name === 'Watch' && (code === 'DEADLINE_EXCEEDED' || code === 'NO_LEADER')) return true;
  // The client gives up a lease whose grant took longer than it lives, which is only seconds here.
  if (code === 'DEADLINE_EXCEEDED' && call.detail.includes('too long to keep a lease')) return true;
  // Other callers may take all that a limit allows.
  if (call.call > aloneFrom) return false;
  if (code === 'RATE_LIMITED') return limits === 'rate';
  return code === 'OVERLOADED' && memory === 'small';
}
