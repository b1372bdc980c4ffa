/**
 * Runs one slice (a bounded amount of work) of the query `usage`, which counts keys and bytes per
 * group. A group is a folder or a single key. The result has the read point, the number of groups,
 * the groups, and the key to resume at (see `formats/usage-query.ts` of the state machine).
 */
import {
  boundsOf,
  offsetAfterDelimiter,
  copyUserKey,
  isNamespace,
  KeyWalk,
  namespacePrefix,
  type OrderedStore,
  type ReadPoint,
  readValueLength,
  RESULT_BYTES_MAX,
  type Slice,
  type UsageQuery,
  userKeyOf,
  writeReadPoint,
} from '@kvstore/state-machine';
import { type ByteWriter, sharesPrefix } from '@kvstore/std';

const NONE = new Uint8Array(0);
/** Room for one more group and for the key to resume at, assuming keys of the largest size. */
const RESERVE_BYTES = 4 * 1024;

/** Appends the result to `writer`. */
export function runUsage(
  store: OrderedStore,
  query: UsageQuery,
  at: ReadPoint,
  slice: Slice,
  writer: ByteWriter,
): void {
  writeReadPoint(writer, at);
  // An invalid namespace gives an empty result: no groups, and no key to resume at.
  if (!isNamespace(query.namespace)) {
    writer.u32(0).bytes16(NONE);
    return;
  }
  // This query has no `from` or `to` of its own. `query.prefix` and `query.resumeAt` set the bounds.
  const bounds = boundsOf({ ...query, from: NONE, to: undefined, reverse: false });
  const walk = new KeyWalk(store, { ...bounds, reverse: false }, at, slice);
  try {
    writeGroups(walk, query, writer);
  } finally {
    walk.close();
  }
}

function writeGroups(walk: KeyWalk, query: UsageQuery, writer: ByteWriter): void {
  const userKeyOffset = namespacePrefix(query.namespace).length;
  // The number of groups is written as 0 for now, and patched after the loop.
  const groupCountOffset = writer.length;
  writer.u32(0);
  let keyBuffer = new Uint8Array(64);
  /**
   * The name of the group being counted, or undefined if that group is a single key. A group's name
   * is written when the group begins, and its counts when it ends.
   */
  let folder: Uint8Array | undefined;
  let [groupCount, groupKeys, groupBytes] = [0, 0, 0];
  while (writer.length - groupCountOffset < RESULT_BYTES_MAX - RESERVE_BYTES && walk.nextLive()) {
    // `walk.key` is a buffer whose first `walk.keyLength` bytes are the stored key. The user key
    // decoded from it is shorter, so a buffer of the same capacity is enough.
    if (walk.keyLength > keyBuffer.length) keyBuffer = new Uint8Array(walk.key.length);
    const userKeyLength = copyUserKey(walk.key, walk.keyLength, userKeyOffset, keyBuffer);
    const startsGroup = folder === undefined || !isInFolder(keyBuffer, userKeyLength, folder);
    if (startsGroup) {
      if (groupCount > 0) writer.u32(groupKeys).u64(groupBytes);
      groupCount += 1;
      // A key's folder ends with the first delimiter after the query's prefix: under the prefix
      // `a/`, the key `a/b/c` is in the folder `a/b/`. The length is 0 if there is no such
      // delimiter.
      const folderLength = offsetAfterDelimiter(
        keyBuffer,
        userKeyLength,
        query.prefix.length,
        query.delimiter,
      );
      folder = folderLength === 0 ? undefined : keyBuffer.slice(0, folderLength);
      writer.bytes16(folder ?? keyBuffer.subarray(0, userKeyLength));
      groupKeys = groupBytes = 0;
    }
    groupKeys += 1;
    groupBytes += userKeyLength + readValueLength(walk.bytes, walk.recordOffset);
  }
  if (groupCount > 0) writer.u32(groupKeys).u64(groupBytes);
  writer.patchU32(groupCountOffset, groupCount);
  // `nextVersionKey` is the next unread key, at which the next slice resumes. Undefined at the end of the
  // range.
  const { nextVersionKey } = walk;
  writer.bytes16(nextVersionKey === undefined ? NONE : userKeyOf(nextVersionKey, userKeyOffset));
}

function isInFolder(keyBuffer: Uint8Array, keyLength: number, folder: Uint8Array): boolean {
  return keyLength >= folder.length && sharesPrefix(keyBuffer, folder, folder.length);
}
