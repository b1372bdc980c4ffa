/** Evaluates a claim at a revision of the change log, with the checker's model of entries. */
import { carriedOut, type Entry, holdAll, replay, type ToldAct } from '@kvstore/testing';
import type { Answer, Claim, Expiry, Step } from '../history.ts';
import { isAttributedTo } from './authors.ts';
import type { ChangeLog, State } from './change-log.ts';
import type { Change } from './change.ts';
import { difference } from './difference.ts';

/** A moment of the store. Keys that have expired by `timeMs` are hidden, and 0 hides none. */
export interface Point {
  readonly revision: number;
  readonly timeMs: number;
}

export function answerOf({ answer }: Claim): Answer | undefined {
  return typeof answer === 'string' ? undefined : answer;
}

/** Whether the claim has changed nothing according to its answer. */
export function isRead(claim: Claim): boolean {
  return answerOf(claim)?.changed === false;
}

/** The claim as the checker takes it. One without an answer is assumed to have made this revision. */
export function actAt(log: ChangeLog, claim: Claim, point: Point): ToldAct {
  const before = stateBefore(log, claim, point);
  const { compares = [], success = [], failure = [] } = claim.plan(before);
  const assumed: Answer = { changed: true, succeeded: holdAll(compares, before) };
  const { changed, succeeded = true, steps = [], deleted } = answerOf(claim) ?? assumed;
  const count = deleted === undefined ? {} : { deleted };
  const told = { revision: point.revision, changed, succeeded, failed: undefined, steps, ...count };
  return { operation: claim.call, compares, success, failure, told };
}

/** Says why the answer is impossible at this point, if it is. */
export function contradictionAt(log: ChangeLog, claim: Claim, point: Point): string | undefined {
  const act = actAt(log, claim, point);
  const contradiction = replay(entriesOf(act, stateBefore(log, claim, point)), act);
  return contradiction?.reason ?? answerOf(claim)?.mismatch?.(log.at(point.revision, point.timeMs));
}

/** Whether the claim makes the changes of this revision, and they have its author and message. */
export function explains(log: ChangeLog, claim: Claim, revision: number): boolean {
  const changes = changesFor(log, claim, revision);
  return (
    changes.every((it) => isAttributedTo(it, claim.call)) && makesChanges(log, claim, revision)
  );
}

/** Whether the claim, carried out at this revision, makes exactly its changes. A batched write makes one of them. */
export function makesChanges(log: ChangeLog, claim: Claim, revision: number): boolean {
  const changes = changesFor(log, claim, revision);
  if (changes.length === 0 || changes.some(({ type }) => type === 'expire')) return false;
  if (claim.keys === undefined && changes.some(({ type }) => type === 'put')) return false;
  const state = log.at(revision - 1);
  const act = actAt(log, { ...claim, answer: 'unknown' }, { revision, timeMs: 0 });
  const before = entriesOf(act, state);
  const after = carriedOut(before, act, revision);
  const steps = stepsOf(act).filter(
    ({ kind, key }) => kind !== 'get' && before.get(key) !== after.get(key),
  );
  if (steps.length !== changes.length) return false;
  const byKey = new Map(steps.map((step) => [step.key, step]));
  return changes.every((change) => {
    const step = byKey.get(change.key);
    if (step === undefined || difference(after.get(step.key), change.entry)) return false;
    return hasExpiry(change, step.expiry ?? {}, state);
  });
}

/** The steps of the branch that was carried out. */
export function stepsOf({ told, success, failure }: ToldAct): readonly Step[] {
  return told.succeeded ? success : failure;
}

function changesFor(log: ChangeLog, claim: Claim, revision: number): readonly Change[] {
  const changes = log.byRevision.get(revision) ?? [];
  return claim.mayBeBatched ? changes.filter(({ key }) => key === claim.keys?.[0]) : changes;
}

function hasExpiry({ key, entry }: Change, expiry: Expiry, before: State): boolean {
  if (entry === undefined) return true;
  const { lease, expiresAtMs } =
    expiry === 'keep'
      ? (before.get(key) ?? {})
      : {
          lease: expiry.lease,
          expiresAtMs: expiry.ttlSeconds
            ? entry.writtenAtMs + 1_000 * expiry.ttlSeconds
            : undefined,
        };
  return entry.lease === lease && entry.expiresAtMs === expiresAtMs;
}

function stateBefore(log: ChangeLog, claim: Claim, { revision, timeMs }: Point): State {
  return log.at(isRead(claim) ? revision : revision - 1, timeMs);
}

function entriesOf({ compares, success, failure }: ToldAct, state: State): Map<string, Entry> {
  const entries = [...compares, ...success, ...failure].flatMap(({ key }) => state.get(key) ?? []);
  return new Map(entries.map((entry) => [entry.key, entry]));
}
