/**
 * Writes the changes of one revision of the source as one revision of the mirror. Conditions,
 * quotas and other checks of commands do not apply: the source has already accepted the changes.
 * Only their form is validated.
 *
 * A small value is inline in its 'put' change. A large value arrives in steps:
 *   1. Its chunks come first. `addChunk` collects them in an upload, which an `UploadSlot` names.
 *   2. A 'put-chunks' change follows, which gives a key the value that is in the slot.
 *   3. The slot holds only one upload. If it must be freed before the change is applied,
 *      `attachChunks` turns the change into a 'put-upload', which names its upload by id.
 */
import {
  CHUNK_BYTES_MAX,
  invalidContent,
  isNamespace,
  KEPT_CREATION_LEVEL,
  type LoadedKey,
  type Keyspace,
  type MirroredChange,
  type MirroredContent,
  type MirrorState,
  type NewValue,
  REGION_CHECKS_LEVEL,
  type Upload,
  UPLOAD_CHUNKS_MAX,
} from '@kvstore/state-machine';
import { compareBytes } from '@kvstore/std';
import { MirrorTable } from './mirror-table.ts';

/**
 * How many key lookups of one revision are kept in memory for the writes. Further keys are looked
 * up a second time.
 */
const CACHED_LOOKUPS_MAX = 2_000;

/**
 * Remembers the upload that receives the chunks of the next large value. The default slot is the
 * `MirrorTable`. Active-active replication reuses these functions with a slot of its own.
 */
export interface UploadSlot {
  readonly state: Pick<MirrorState, 'upload'>;
  update(state: Pick<MirrorState, 'upload'>): void;
}

/** Returns the reason if the changes are invalid. Nothing is written in that case. */
export function applyChanges(
  keyspace: Keyspace,
  changes: readonly MirroredChange[],
  slot: UploadSlot = keyspace.featureTable(MirrorTable),
): string | undefined {
  const reason = whyChangesAreInvalid(keyspace, changes, slot);
  if (reason !== undefined) return reason;
  // Look up all keys before the first write. A lookup removes an expired key at a revision of its
  // own, which must not happen in the middle of this revision.
  const lookups: LoadedKey[] = [];
  for (const { namespace, key } of changes) {
    const loadedKey = keyspace.loadForWrite(namespace, key);
    if (lookups.length < CACHED_LOOKUPS_MAX) lookups.push(loadedKey);
  }
  keyspace.inOneRevision(() => {
    for (const [n, change] of changes.entries())
      writeChange(
        keyspace,
        lookups[n] ?? keyspace.loadForWrite(change.namespace, change.key),
        change,
        slot,
      );
  });
  return undefined;
}

/** Adds a chunk to the next large value. Returns the reason if the chunk is invalid. */
export function addChunk(
  keyspace: Keyspace,
  namespace: string,
  bytes: Uint8Array,
  slot: UploadSlot = keyspace.featureTable(MirrorTable),
): string | undefined {
  const { uploads } = keyspace;
  if (!isNamespace(namespace) || bytes.length === 0 || bytes.length > CHUNK_BYTES_MAX) {
    return 'an invalid chunk';
  }
  // A quota would credit the size of the value being replaced, but a chunk does not name its key.
  const replacedBytes = 0;
  const upload = uploadInSlot(keyspace, slot) ?? uploads.begin(namespace, replacedBytes);
  if (upload.chunks === UPLOAD_CHUNKS_MAX) return 'a value with too many chunks';
  uploads.appendChunk(upload, bytes);
  slot.update({ upload: { namespace: upload.namespace, id: upload.id } });
  return undefined;
}

/**
 * Turns a 'put-chunks' change into a 'put-upload' change, which names the upload with the chunks
 * received so far. Empties the mirror's `UploadSlot`, so that the next chunk begins another value.
 */
export function attachChunks(
  keyspace: Keyspace,
  change: Extract<MirroredChange, { kind: 'put-chunks' }>,
): MirroredChange {
  const mirror = keyspace.featureTable(MirrorTable);
  // No upload has the id 0. So if no chunks have arrived, `whyChangesAreInvalid` later refuses the
  // change.
  const upload = mirror.state.upload?.id ?? 0;
  mirror.update({ upload: undefined });
  return { ...change, kind: 'put-upload', upload };
}

/**
 * Discards a revision whose closing `commit` item has not arrived: drops its chunks and its staged
 * (stored but not yet applied) changes.
 */
export function discardIncompleteRevision(keyspace: Keyspace): void {
  const mirror = keyspace.featureTable(MirrorTable);
  for (let part = 0; part < mirror.state.stagedParts; part++) {
    for (const change of mirror.stagedPart(part)) {
      if (change.kind !== 'put-upload') continue;
      const upload = uploadOfChange(keyspace, change, mirror);
      if (upload) keyspace.uploads.discard(upload);
    }
  }
  mirror.clearStaged();
  discardUpload(keyspace, mirror);
}

/** Empties the slot, and drops its upload unless that has been completed. */
export function discardUpload(keyspace: Keyspace, slot: UploadSlot): void {
  const upload = uploadInSlot(keyspace, slot);
  if (upload !== undefined) keyspace.uploads.discard(upload);
  slot.update({ upload: undefined });
}

function uploadInSlot({ uploads }: Keyspace, slot: UploadSlot): Upload | undefined {
  const { upload } = slot.state;
  return upload && uploads.find(upload.namespace, upload.id);
}

/**
 * Finds the chunks of a large value. 'put-upload' names its upload, and 'put-chunks' uses the one
 * in `slot`.
 */
function uploadOfChange(
  keyspace: Keyspace,
  change: MirroredChange,
  slot: UploadSlot,
): Upload | undefined {
  if (change.kind === 'put-upload') return keyspace.uploads.find(change.namespace, change.upload);
  return change.kind === 'put-chunks' ? uploadInSlot(keyspace, slot) : undefined;
}

/**
 * Writes one change. The cases are:
 *   - A delete.
 *   - A value that expired in transit, which becomes a delete unless `shouldWriteExpiredKey`.
 *   - An inline value.
 *   - A large value. `whyChangesAreInvalid` has already checked that its upload exists.
 */
function writeChange(
  keyspace: Keyspace,
  loadedKey: LoadedKey,
  change: MirroredChange,
  slot: UploadSlot,
): void {
  if (change.kind === 'delete') {
    keyspace.delete(loadedKey, change.hasExpired ? 'expire' : 'delete');
    return;
  }
  const { expiresAt } = change.content;
  const ttlMs = expiresAt === undefined ? undefined : Math.max(expiresAt - keyspace.logTime, 0);
  if (ttlMs === 0 && !shouldWriteExpiredKey(keyspace, loadedKey)) {
    keyspace.delete(loadedKey, 'expire');
    if (change.kind === 'put-upload')
      keyspace.uploads.discard(uploadOfChange(keyspace, change, slot) as Upload);
  } else if (change.kind === 'put') {
    keyspace.put(loadedKey, toNewValue(change.content, ttlMs));
  } else {
    const chunks = keyspace.uploads.complete(uploadOfChange(keyspace, change, slot) as Upload);
    keyspace.put(loadedKey, {
      ...toNewValue(change.content, ttlMs),
      chunks,
      checksum: change.checksum,
    });
  }
  // Empty the slot. The chunks are dropped only if the value had expired: a completed upload
  // belongs to its key, and `discardUpload` no longer finds it.
  if (change.kind === 'put-chunks') discardUpload(keyspace, slot);
}

/**
 * Whether to write a new key even though it expired in transit. Reads of the latest state never see
 * such a key, but writing it produces an expiry event. Sinks that move to this standby after a
 * failover need that event, because the demoted source no longer reports expiries.
 */
function shouldWriteExpiredKey(keyspace: Keyspace, { live: liveRecord }: LoadedKey): boolean {
  const { featureLevel } = keyspace;
  const mirror = keyspace.featureTable(MirrorTable);
  return (
    liveRecord === undefined &&
    mirror.state.role === 'standby' &&
    featureLevel >= REGION_CHECKS_LEVEL
  );
}

export function toNewValue(content: MirroredContent, ttlMs: number | undefined): NewValue {
  const { value, contentType, tags, contentEncoding, keptCreateRevision } = content;
  return { value, contentType, tags, ttlMs, contentEncoding, lease: undefined, keptCreateRevision };
}

function whyChangesAreInvalid(
  keyspace: Keyspace,
  changes: readonly MirroredChange[],
  slot: UploadSlot,
): string | undefined {
  let changesUsingSlot = 0;
  for (const change of changes) {
    if (!isNamespace(change.namespace)) return 'an invalid namespace';
    if (change.kind === 'delete') continue;
    if (
      change.content.keptCreateRevision !== undefined &&
      keyspace.featureLevel < KEPT_CREATION_LEVEL
    )
      return `a create revision, which needs feature level ${KEPT_CREATION_LEVEL}`;
    const reason = invalidContent(toNewValue(change.content, undefined));
    if (reason !== undefined) return reason;
    if (change.kind === 'put') continue;
    const upload = uploadOfChange(keyspace, change, slot);
    const isWhole = upload?.namespace === change.namespace && upload.bytes === change.bytes;
    if (change.kind === 'put-chunks') changesUsingSlot += 1;
    // A large value must have all its bytes in its upload, and none inline. The slot holds only one
    // upload, so at most one change may use it.
    if (!isWhole || change.content.value.length > 0 || changesUsingSlot > 1) {
      return 'a large value without its chunks';
    }
  }
  return changes.length > 1 && hasKeyTwice(changes) ? 'a key twice in one revision' : undefined;
}

function hasKeyTwice(changes: readonly MirroredChange[]): boolean {
  const sorted = changes.toSorted(compareKeys);
  return sorted.some(
    (each, n) => n > 0 && compareKeys(each, sorted[n - 1] as MirroredChange) === 0,
  );
}

function compareKeys(a: MirroredChange, b: MirroredChange): number {
  if (a.namespace === b.namespace) return compareBytes(a.key, b.key);
  return a.namespace < b.namespace ? -1 : 1;
}
