/**
 * Writes the changes of one revision of the source as one revision of the mirror. Conditions, quotas and
 * other checks of commands do not apply: the source has decided.
 */
import { compareBytes } from '@kvstore/std';
import { invalidContent, isNamespace } from '../command-validity.ts';
import type { KeyAtHand, Keyspace, NewValue } from '../keyspace.ts';
import { CHUNK_BYTES_MAX, type Upload, UPLOAD_CHUNKS_MAX } from '../upload-table.ts';
import type { MirroredChange, MirroredContent } from './items.ts';

/** Returns why they are invalid. Then nothing is written. */
export function applyChanges(
  keyspace: Keyspace,
  changes: readonly MirroredChange[],
): string | undefined {
  const invalid = invalidChanges(keyspace, changes);
  if (invalid !== undefined) return invalid;
  const keys = changes.map(({ namespace, key }) => keyspace.touch(namespace, key));
  keyspace.atOnce(() => {
    for (const [n, change] of changes.entries()) write(keyspace, keys[n] as KeyAtHand, change);
  });
  return undefined;
}

/** Adds a chunk to the next large value. Returns why it is invalid. */
export function addChunk(
  keyspace: Keyspace,
  namespace: string,
  bytes: Uint8Array,
): string | undefined {
  const { uploads, mirror } = keyspace;
  if (!isNamespace(namespace) || bytes.length === 0 || bytes.length > CHUNK_BYTES_MAX) {
    return 'an invalid chunk';
  }
  const upload = uploadOf(keyspace) ?? uploads.begin(namespace, 0);
  if (upload.chunks === UPLOAD_CHUNKS_MAX) return 'a value with too many chunks';
  uploads.add(upload, bytes);
  mirror.update({ upload: { namespace: upload.namespace, id: upload.id } });
  return undefined;
}

/** Drops what has come of a revision without its end. */
export function discardIncomplete(keyspace: Keyspace): void {
  keyspace.mirror.takeStaged();
  discardUpload(keyspace);
}

function discardUpload(keyspace: Keyspace): void {
  const upload = uploadOf(keyspace);
  if (upload !== undefined) keyspace.uploads.discard(upload);
  keyspace.mirror.update({ upload: undefined });
}

function uploadOf({ mirror, uploads }: Keyspace): Upload | undefined {
  const { upload } = mirror.state;
  return upload && uploads.find(upload.namespace, upload.id);
}

function write(keyspace: Keyspace, at: KeyAtHand, change: MirroredChange): void {
  if (change.kind === 'delete') {
    return void keyspace.delete(at, change.hasExpired ? 'expire' : 'delete');
  }
  const { expiresAt } = change.content;
  const ttlMs = expiresAt === undefined ? undefined : expiresAt - keyspace.logTime;
  if (ttlMs !== undefined && ttlMs <= 0) {
    keyspace.delete(at, 'expire');
  } else if (change.kind === 'put') {
    keyspace.put(at, valueOf(change.content, ttlMs));
  } else {
    const chunks = keyspace.uploads.take(uploadOf(keyspace) as Upload);
    keyspace.put(at, { ...valueOf(change.content, ttlMs), chunks, checksum: change.checksum });
  }
  if (change.kind === 'put-chunks') discardUpload(keyspace);
}

function valueOf(content: MirroredContent, ttlMs: number | undefined): NewValue {
  const { value, contentType, tags, contentEncoding } = content;
  return { value, contentType, tags, ttlMs, contentEncoding, lease: undefined };
}

function invalidChanges(
  keyspace: Keyspace,
  changes: readonly MirroredChange[],
): string | undefined {
  let large = 0;
  for (const change of changes) {
    if (!isNamespace(change.namespace)) return 'an invalid namespace';
    if (change.kind === 'delete') continue;
    const invalid = invalidContent(valueOf(change.content, undefined));
    if (invalid !== undefined) return invalid;
    if (change.kind === 'put') continue;
    const upload = uploadOf(keyspace);
    const isWhole = upload?.namespace === change.namespace && upload.bytes === change.bytes;
    if (!isWhole || change.content.value.length > 0 || ++large > 1) {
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
