/** What the callers of a trial have noticed of its fault. */
import type { Call } from './model/history.ts';
import { hasFailed } from './model/rules/progress.ts';
import { isUnknown } from './model/wires/wire.ts';

export interface FaultFigures {
  /** The longest time between two acknowledged writes, one of them after the fault. */
  readonly writeGapMs: number;
  /** When that gap began, on the clock of the history. */
  readonly writeGapFrom: number;
  /** The longest single write that returned after the fault, whatever its outcome. */
  readonly writeStallMs: number;
  readonly readStallMs: number;
  readonly unknown: number;
  /** Writes that certainly did nothing, and reads without an answer. */
  readonly failed: number;
}

/** Computes the figures for all calls that returned at or after `faultAt`. */
export function figuresSince(faultAt: number, calls: readonly Call[]): FaultFigures {
  const after = calls.filter((call) => call.return >= faultAt);
  const writes = after.filter(isWrite);
  const unknown = writes.filter(({ code }) => isUnknown(code)).length;
  return {
    ...longestGap(faultAt, acknowledgedAt(calls)),
    writeStallMs: longest(writes),
    readStallMs: longest(after.filter((call) => !isWrite(call))),
    unknown,
    failed: after.filter(hasFailed).length - unknown,
  };
}

function isWrite({ name }: Call): boolean {
  return name !== 'Get';
}

function acknowledgedAt(calls: readonly Call[]): readonly number[] {
  return calls
    .filter((call) => isWrite(call) && !hasFailed(call))
    .map((call) => call.return)
    .sort((a, b) => a - b);
}

/** The first gap may begin before the fault; without any write after it there is no end to the gap. */
function longestGap(
  faultAt: number,
  times: readonly number[],
): Pick<FaultFigures, 'writeGapMs' | 'writeGapFrom'> {
  const first = times.findIndex((time) => time >= faultAt);
  let longest = { writeGapMs: first === -1 ? Number.POSITIVE_INFINITY : 0, writeGapFrom: faultAt };
  if (first === -1) return longest;
  for (let at = Math.max(first, 1); at < times.length; at++) {
    const writeGapFrom = times[at - 1] as number;
    const writeGapMs = (times[at] as number) - writeGapFrom;
    if (writeGapMs > longest.writeGapMs) longest = { writeGapMs, writeGapFrom };
  }
  return longest;
}

function longest(calls: readonly Call[]): number {
  return calls.reduce((most, each) => Math.max(most, each.return - each.call), 0);
}
