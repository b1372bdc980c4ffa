/**
 * Detects that a mirror's history has diverged from this store's. That happens when this store
 * loses writes that the mirror has already copied. So the mirror keeps a fingerprint of the
 * revision that it has reached, and this store checks it against its own history.
 *
 * The fingerprint of revision R is `<R>.<C>.<log time of C>`, where C is the last revision up to R
 * that changed a key. C can be below R, because an index build takes revisions without changing
 * keys.
 *
 * A store that starts from an older copy of its disk reuses revisions, but with later log times. So
 * a fingerprint from its lost history never matches again, no matter how much was written since.
 */
import { isFailure, orThrow } from '@kvstore/contract';
import { type StoredRecord, writtenAt } from '@kvstore/state-machine';
import { isCount, type Revision } from '@kvstore/std';
import { ask, catchFailure, type MirrorClient, NOTHING } from '../mirror/store.ts';

/**
 * A query for one change of any key. The empty namespace selects all keys, and a storage returns
 * the first change even with `bytesMax: 0`.
 */
const FIRST_CHANGE = {
  kind: 'changes',
  namespace: '',
  from: NOTHING,
  to: undefined,
  bytesMax: 0,
} as const;

/** Returns undefined if history has no change up to the revision. Throws `FailureException`. */
export async function fingerprintAt(
  client: MirrorClient,
  revision: Revision,
): Promise<string | undefined> {
  if (revision === 0) return undefined;
  const last = await unlessCompacted(() => lastChange(client, revision));
  return last && `${revision}.${last.modRevision}.${writtenAt(last)}`;
}

/**
 * Whether the fingerprint is known to belong to a history other than this store's. Returns false if
 * that cannot be decided: there is no fingerprint (''), or its revisions are compacted away. Throws
 * `FailureException`.
 */
export async function isForeignFingerprint(
  client: MirrorClient,
  fingerprint: string,
  currentRevision: Revision,
): Promise<boolean> {
  if (fingerprint === '') return false;
  const [revision = 0, changeRevision = 0, time] = fingerprint.split('.').map(Number);
  const isWellFormed = isCount(revision) && isCount(changeRevision) && changeRevision !== 0;
  if (!isWellFormed || revision > currentRevision) return true;
  // The fingerprint is this store's own if revision C has a change with the same log time, and no
  // change follows up to revision R. Undefined if that part of the history is compacted away.
  const isOwn = await unlessCompacted(async () => {
    const record = await firstChange(client, changeRevision, revision);
    if (record?.modRevision !== changeRevision || writtenAt(record) !== time) return false;
    return (await firstChange(client, changeRevision + 1, revision)) === undefined;
  });
  return isOwn === false;
}

/** Finds the last change up to a revision by binary search. */
async function lastChange(client: MirrorClient, upTo: Revision): Promise<StoredRecord | undefined> {
  let last = await firstChange(client, upTo, upTo);
  if (last !== undefined) return last;
  let low = (await ask(client, { kind: 'retention' })).oldest + 1;
  let high = upTo - 1;
  while (low <= high) {
    const middle = low + Math.floor((high - low) / 2);
    const found = await firstChange(client, middle, high);
    if (found === undefined) high = middle - 1;
    else {
      last = found;
      low = found.modRevision + 1;
    }
  }
  return last;
}

/**
 * Returns the first change in the revisions `from` to `to`, inclusive. A query may return no
 * change and only advance its position. The search then continues from there.
 */
async function firstChange(
  client: MirrorClient,
  from: number,
  to: number,
): Promise<StoredRecord | undefined> {
  // A position in the history of changes. `taken` is the number of earlier changes in the same
  // revision.
  let at = { revision: from as Revision, taken: 0 };
  while (at.revision <= to) {
    const { changes, next } = await ask(client, { ...FIRST_CHANGE, at });
    const record = changes[0]?.record;
    if (record !== undefined) return record.modRevision <= to ? record : undefined;
    if (next.revision <= at.revision) break;
    at = next;
  }
  return undefined;
}

async function unlessCompacted<Result>(read: () => Promise<Result>): Promise<Result | undefined> {
  const answer = await catchFailure(async () => ({ result: await read() }));
  return isFailure(answer) && answer.code === 'REVISION_COMPACTED'
    ? undefined
    : orThrow(answer).result;
}
