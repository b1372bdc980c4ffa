/**
 * Runs one slice (a bounded amount of work) of the query `usage`, which counts keys and bytes per
 * group, like `du`. A group is a folder or a single key. With the prefix `a/` and the delimiter
 * `/`, the keys `a/b/c` and `a/b/d` form the folder `a/b/`, and the key `a/e` is a group by itself.
 *
 * The result has the read point (revision and log time), the number of groups, the groups, and the
 * key to resume at (see `formats/usage-query.ts` of the state machine).
 */
import {
  boundsOf,
  copyUserKey,
  isNamespace,
  KeyWalk,
  namespacePrefix,
  offsetAfterDelimiter,
  type ReadPoint,
  readValueLength,
  RESULT_BYTES_MAX,
  type Slice,
  type TrackedStore,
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
  store: TrackedStore,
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
  const groups = new GroupWriter(query, writer);
  const fullLength = groupCountOffset + RESULT_BYTES_MAX - RESERVE_BYTES;
  while (writer.length < fullLength && walk.nextLive()) {
    // `walk.key` is a buffer whose first `walk.keyLength` bytes are the stored key. The user key
    // decoded from it is shorter, so a buffer of the same capacity is enough.
    if (walk.keyLength > keyBuffer.length) keyBuffer = new Uint8Array(walk.key.length);
    const userKeyLength = copyUserKey(walk.key, walk.keyLength, userKeyOffset, keyBuffer);
    groups.addKey(keyBuffer, userKeyLength, readValueLength(walk.headBytes, walk.recordOffset));
  }
  groups.endGroup();
  writer.patchU32(groupCountOffset, groups.count);
  // `nextVersionKey` is the next unread key, at which the next slice resumes. Undefined at the end of the
  // range.
  const { nextVersionKey } = walk;
  writer.bytes16(nextVersionKey === undefined ? NONE : userKeyOf(nextVersionKey, userKeyOffset));
}

/** Takes keys in order. Writes a group's name when the group begins, and its sums when it ends. */
class GroupWriter {
  /** The number of groups that have begun. */
  count = 0;
  readonly #query: UsageQuery;
  readonly #writer: ByteWriter;
  /** The name of the current group, if that group is a folder. */
  #folder: Uint8Array | undefined;
  #groupKeys = 0;
  #groupBytes = 0;

  constructor(query: UsageQuery, writer: ByteWriter) {
    this.#query = query;
    this.#writer = writer;
  }

  addKey(keyBuffer: Uint8Array, keyLength: number, valueLength: number): void {
    if (this.#folder === undefined || !isInFolder(keyBuffer, keyLength, this.#folder)) {
      this.endGroup();
      this.#beginGroup(keyBuffer, keyLength);
    }
    this.#groupKeys += 1;
    this.#groupBytes += keyLength + valueLength;
  }

  endGroup(): void {
    if (this.count > 0) this.#writer.u32(this.#groupKeys).u64(this.#groupBytes);
  }

  #beginGroup(keyBuffer: Uint8Array, keyLength: number): void {
    const { prefix, delimiter } = this.#query;
    // The length is 0 if the key has no delimiter after the prefix.
    const folderLength = offsetAfterDelimiter(keyBuffer, keyLength, prefix.length, delimiter);
    this.#folder = folderLength === 0 ? undefined : keyBuffer.slice(0, folderLength);
    this.#writer.bytes16(this.#folder ?? keyBuffer.subarray(0, keyLength));
    this.count += 1;
    this.#groupKeys = 0;
    this.#groupBytes = 0;
  }
}

function isInFolder(keyBuffer: Uint8Array, keyLength: number, folder: Uint8Array): boolean {
  return keyLength >= folder.length && sharesPrefix(keyBuffer, folder, folder.length);
}
