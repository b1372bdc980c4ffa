/**
 * The client sends consecutive increments of a key as one addition, and gives each call its own sum. Amounts are large
 * and random, so the size of a change tells which calls have made it.
 */
import type { Claim } from '../history.ts';
import type { ChangeLog, State } from './change-log.ts';
import type { Change } from './change.ts';
import { answerOf } from './claims.ts';
import { difference } from './difference.ts';

/** Replaces each run of increments that has made one change by one claim. */
export function withMergedIncrements(log: ChangeLog, claims: readonly Claim[]): Claim[] {
  const mergeable = claims
    .filter(({ mergedAmount, answer }) => mergedAmount !== undefined && answer !== 'refused')
    .toSorted((a, b) => a.call.call - b.call.call);
  const runs = [...Map.groupBy(mergeable, ({ keys }) => keys?.[0] ?? '')].flatMap(
    ([key, ofKey]) => {
      const byTotal = runsByTotal(ofKey);
      return log.changesOf(key).flatMap((change) => {
        const run = byTotal.get(amountOf(log, change));
        return run === undefined ? [] : [merged(key, run)];
      });
    },
  );
  const members = new Set(runs.flatMap(({ run }) => run));
  return [...claims.filter((claim) => !members.has(claim)), ...runs.map(({ claim }) => claim)];
}

/** All runs of two or more calls that were waiting at the same time. */
function runsByTotal(byCall: readonly Claim[]): Map<number, readonly Claim[]> {
  const runs = new Map<number, readonly Claim[]>();
  for (const [start, first] of byCall.entries()) {
    for (let end = start + 1; (byCall[end]?.call.call ?? Infinity) < first.call.return; end++) {
      const run = byCall.slice(start, end + 1);
      runs.set(totalOf(run), run);
    }
  }
  return runs;
}

function merged(key: string, run: readonly Claim[]): { run: readonly Claim[]; claim: Claim } {
  const last = run.at(-1) as Claim;
  const mismatch = (state: State) => {
    const sum = Number(state.get(key)?.value);
    const told = run.map((each) => answerOf(each)?.steps?.[0]?.after?.value);
    const sums = run.map((_each, i) => String(sum - totalOf(run.slice(i + 1))));
    return difference(told, sums, 'sums');
  };
  const messages = new Set(run.map(({ call }) => call.message));
  const claim: Claim = {
    // Calls with different messages must not be merged, so no change has the joined one.
    call: {
      ...last.call,
      message: messages.size === 1 ? last.call.message : [...messages].join(),
      return: Math.min(...run.map(({ call }) => call.return)),
    },
    keys: [key],
    plan: () => ({ success: [{ kind: 'add', key, by: totalOf(run) }] }),
    answer: run.some((each) => answerOf(each)) ? { changed: true, mismatch } : 'unknown',
    mayBeBatched: true,
  };
  return { run, claim };
}

function amountOf(log: ChangeLog, { key, revision, entry }: Change): number {
  return Number(entry?.value) - Number(log.at(revision - 1).get(key)?.value ?? 0);
}

function totalOf(run: readonly Claim[]): number {
  return run.reduce((total, { mergedAmount = 0 }) => total + mergedAmount, 0);
}
