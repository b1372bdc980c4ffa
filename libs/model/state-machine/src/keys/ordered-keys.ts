/**
 * The state machine keeps all its data in one map that is sorted by key bytes, the ordered store.
 * This file builds those keys, so that data which is read together is adjacent.
 *
 *   text        A string in which 00 is escaped as 00 FF, followed by the terminator 00 01. Keys
 *               made of several texts thus sort by the first text, then by the second. A namespace
 *               is ASCII without 00, so the `asciiText` functions skip the escaping.
 *   identity    text namespace · text key. Other records refer to a user key in this form.
 *   ~revision   The bitwise complement, so that the versions of a key sort newest first. Seeking to
 *               (key, r) finds the key's newest version at or below revision r, if there is one.
 *
 * The first byte of a key is its key space. Bytes are in hex, and the last column says what the key
 * stores.
 *
 *   00 system    01                                          meta
 *                02 · u64 session                            session header
 *                03 · u64 session · u64 batch number         outcomes of an applied batch
 *                04 · text principal · text namespace · text idempotency key
 *                05 · u64 due at · u8 kind · id              expiry index
 *                06                                          number of leases, last lease id
 *                06 · u64 lease                              lease
 *                07 · u64 lease · identity                   key of a lease
 *                08 · u64 due at · u8 kind · id              expiry index of leases
 *                09                                          how much history is kept
 *                0A                                          number and size of uploads, last upload id
 *                0A · u64 upload                             unfinished upload
 *                0B · u64 upload · u32 n                     chunk of a value
 *                0C · u64 revision · u64 upload              chunks released at a revision
 *                0D                                          access rules
 *                0E                                          last version and number of definitions
 *                0E · text kind · text namespace · text name stored definition
 *                0F · text namespace                         usage of a quota
 *                10                                          revision and time of a pre-level-26 file restore
 *                11                                          role of the store, and its mirror
 *                12 · u8 n                                   staged part of a mirrored revision
 *                13 · text namespace · text name             state of an index
 *                14 · u64 id                                 rows of an index that are being removed
 *                16 · u8 part · text namespace · rest        active-active: state, stamps of keys, backlog
 *                17 · text namespace · i64 alias             lease with a chosen id
 *                18 · text namespace                         compaction mark
 *                19                                          work limit
 *                1A                                          items that a mirror has accepted and not written yet
 *                1B                                          revision of a restore from files
 *                1C · text namespace · prefix                state of a quota for folders
 *                1D · u64 id · folder                        usage of a folder
 *                1E · u64 id                                 usage of folders that is being removed
 *   01 versions  text namespace · text key · u64 ~revision   one version of a user key
 *   02 changes   u64 revision · u32 n                        identity of the n-th changed key, and for
 *                                                            n = 0 the author and message
 */
import { DecodeError, encodeUtf8, type Revision } from '@kvstore/std';
import { readU32, readU64, writeU32, writeU64 } from '../records/fixed-fields.ts';
import type { Scratch } from '../records/scratch.ts';

export const Space = { system: 0, versions: 1, changes: 2 } as const;
export const System = {
  meta: 1,
  session: 2,
  sessionBatch: 3,
  idempotency: 4,
  expiry: 5,
  lease: 6,
  leaseMember: 7,
  leaseExpiry: 8,
  retention: 9,
  upload: 10,
  chunk: 11,
  endedChunks: 12,
  accessRules: 13,
  definition: 14,
  quotaUsage: 15,
  resetByRestore: 16,
  mirror: 17,
  mirrorPart: 18,
  indexState: 19,
  droppedRows: 20,
  active: 22,
  leaseAlias: 23,
  compactionMark: 24,
  workLimit: 25,
  mirrorBacklog: 26,
  restored: 27,
  folderQuota: 28,
  folderUsage: 29,
  droppedFolderUsage: 30,
  keptCreation: 31,
} as const;

const REVISION_BYTES = 8;
/** The length of what `systemKey` writes: space, kind and a u64. */
const SYSTEM_KEY_BYTES = 10;
const CHANGE_KEY_BYTES = 13;
/** The kinds of stored record that mark a key as removed (`stored-record.ts`). */
const REMOVED_KINDS = [2, 3] as const;
const ESCAPE = 0x00;
const ESCAPED_ZERO = 0xff;
const TERMINATOR = 0x01;
const TERMINATOR_BYTES = 2;
const ASCII_MAX = 0x7f;

/**
 * What the storage engine must know of the keys (`KeyRules` of `lsm`).
 *
 * Bloom filters cover the part of a key that a point lookup knows: a version key without its
 * revision, or a whole system key. Keys that are found only by scans have no filter.
 *
 * In a filter rule, `begins` is the key prefix to match, and `leavesOut` is the number of trailing
 * bytes that the filter ignores (`all`: no filter). The first matching rule applies.
 */
export const KEY_RULES = {
  filters: [
    { begins: [Space.versions], leavesOut: REVISION_BYTES },
    { begins: [Space.system, System.expiry], leavesOut: 'all' },
    { begins: [Space.system, System.leaseMember], leavesOut: 'all' },
    { begins: [Space.system, System.leaseExpiry], leavesOut: 'all' },
    { begins: [Space.system, System.endedChunks], leavesOut: 'all' },
    { begins: [Space.system], leavesOut: 0 },
    { begins: [], leavesOut: 'all' },
  ],
  history: {
    versions: { begins: Space.versions, removed: REMOVED_KINDS },
    changes: { begins: Space.changes },
    state: {
      key: [Space.system, System.meta],
      // The offsets of the oldest readable revision and of the feature level in the meta record
      // (`system-state.ts`).
      watermarkAt: 42,
      levelAt: 0,
      // The feature levels from which every process can read files of format 2 and encrypted files.
      levelOfFormat2: 5,
      levelOfEncryption: 9,
    },
  },
  // Enough for `coversAttributes`, unless a record has an unusually long content encoding.
  valueHeads: { bytes: 88, level: 28 },
  // The offsets are those of `stored-record.ts`. Enough for `readTagBytes`, unless a record has an
  // unusually long content type.
  valueTrailers: { headerBytes: 53, payloadLengthAt: 49, bytesMax: 112, level: 31 },
} as const;

/**
 * The key that sorts before all versions of a user key. `OrderedStore.first` finds the newest
 * version from here. The revision bytes are all zero, which is the complement of the highest
 * possible revision.
 */
export function newestVersionKey(
  namespace: string,
  key: Uint8Array,
  scratch?: Scratch,
): Uint8Array {
  const length = 1 + asciiTextLength(namespace) + textLength(key) + REVISION_BYTES;
  const bytes = scratch?.take(length) ?? new Uint8Array(length);
  bytes[0] = Space.versions;
  const keyOffset = writeAsciiText(bytes, 1, namespace);
  const revisionOffset = writeText(bytes, keyOffset, key);
  writeU64(bytes, revisionOffset, 0);
  return bytes;
}

export function newestVersionKeyOf(identity: Uint8Array): Uint8Array {
  const bytes = new Uint8Array(1 + identity.length + REVISION_BYTES);
  bytes[0] = Space.versions;
  bytes.set(identity, 1);
  return bytes;
}

/** Changes a version key, in place, to that of revision `at`. */
export function setRevision(versionKey: Uint8Array, at: Revision): void {
  const offset = versionKey.length - REVISION_BYTES;
  writeU32(versionKey, offset, ~Math.floor(at / 0x1_0000_0000));
  writeU32(versionKey, offset + 4, ~at);
}

/** Inverse of `setRevision`. Here and below, a key may be the first `length` bytes of a buffer. */
export function revisionOf(versionKey: Uint8Array, length = versionKey.length): Revision {
  const offset = length - REVISION_BYTES;
  const high = ~readU32(versionKey, offset) >>> 0;
  const low = ~readU32(versionKey, offset + 4) >>> 0;
  return (high * 0x1_0000_0000 + low) as Revision;
}

/** Whether two version keys belong to the same user key. If `length` is given, both keys have that length. */
export function isSameUserKey(a: Uint8Array, b: Uint8Array, length?: number): boolean {
  if (length === undefined && a.length !== b.length) return false;
  // Compare backwards, because adjacent keys share a prefix.
  for (let at = (length ?? a.length) - REVISION_BYTES - 1; at >= 0; at--) {
    if (a[at] !== b[at]) return false;
  }
  return true;
}

/** The prefix of all version keys of a namespace. The user key begins right after it. */
export function namespacePrefix(namespace: string): Uint8Array {
  const bytes = new Uint8Array(1 + asciiTextLength(namespace));
  bytes[0] = Space.versions;
  writeAsciiText(bytes, 1, namespace);
  return bytes;
}

/** The first key after all version keys of a namespace. */
export function namespaceEnd(namespace: string): Uint8Array {
  const end = namespacePrefix(namespace);
  // Raising the prefix's last byte by one gives the first key after all keys with that prefix.
  end[end.length - 1] = TERMINATOR + 1;
  return end;
}

/** Namespaces with this prefix hold the rows of indexes. They sort after those of users. */
export const RESERVED_NAMESPACE_PREFIX = '~';
export const RESERVED_START: Uint8Array = Uint8Array.of(
  Space.versions,
  RESERVED_NAMESPACE_PREFIX.charCodeAt(0),
);

/** Bounds of the version keys of all namespaces. */
export const VERSIONS_START: Uint8Array = Uint8Array.of(Space.versions);
export const VERSIONS_END: Uint8Array = Uint8Array.of(Space.versions + 1);

/**
 * Extracts the user key from a version key, as a copy: small arrays are cheaper to copy than to
 * view, and a view would keep the whole key in memory. `userKeyOffset` is the length of the
 * namespace's prefix.
 */
export function userKeyOf(versionKey: Uint8Array, userKeyOffset: number): Uint8Array {
  const end = versionKey.length - REVISION_BYTES;
  const terminatorAt = end - TERMINATOR_BYTES;
  for (let at = userKeyOffset; at < terminatorAt; at++) {
    if (versionKey[at] === ESCAPE) return readText(versionKey, userKeyOffset, end);
  }
  return versionKey.slice(userKeyOffset, terminatorAt);
}

export function userKeyLength(
  versionKey: Uint8Array,
  length: number,
  userKeyOffset: number,
): number {
  const end = length - REVISION_BYTES - TERMINATOR_BYTES;
  let escapes = 0;
  for (let at = userKeyOffset; at < end; at++) if (versionKey[at] === ESCAPE) escapes += 1;
  return end - userKeyOffset - escapes;
}

/** Like `userKeyOf`, but writes the key to the beginning of `into`. Returns its length. */
export function copyUserKey(
  versionKey: Uint8Array,
  length: number,
  userKeyOffset: number,
  into: Uint8Array,
): number {
  let copied = 0;
  for (let at = userKeyOffset; at < length - REVISION_BYTES - TERMINATOR_BYTES; at++) {
    const byte = versionKey[at] as number;
    into[copied++] = byte;
    if (byte === ESCAPE) at += 1;
  }
  return copied;
}

/** Returns the key's identity, as a copy like the result of `userKeyOf`. */
export function identityOf(versionKey: Uint8Array, scratch?: Scratch): Uint8Array {
  const length = versionKey.length - REVISION_BYTES - 1;
  const identity = scratch?.take(length) ?? new Uint8Array(length);
  for (let at = 0; at < length; at++) identity[at] = versionKey[at + 1] as number;
  return identity;
}

export function versionPrefixLength(versionKey: Uint8Array, length = versionKey.length): number {
  return length - REVISION_BYTES;
}

export interface UserKey {
  readonly namespace: string;
  readonly key: Uint8Array;
}

/** Throws `DecodeError` if the bytes are not an identity. */
export function decodeIdentity(identity: Uint8Array): UserKey {
  const keyOffset = textEnd(identity, 0);
  const keyEnd = textEnd(identity, keyOffset);
  if (keyEnd !== identity.length) throw new DecodeError('bytes after an identity');
  return {
    namespace: readAsciiText(identity, 0, keyOffset),
    key: readText(identity, keyOffset, keyEnd),
  };
}

/** Key of the n-th change of a revision. Its value names the changed key (`authors/change-value.ts`). */
export function changeKey(at: Revision, n: number, scratch?: Scratch): Uint8Array {
  const bytes = scratch?.take(CHANGE_KEY_BYTES) ?? new Uint8Array(CHANGE_KEY_BYTES);
  bytes[0] = Space.changes;
  writeU64(bytes, 1, at);
  writeU32(bytes, 9, n);
  return bytes;
}

/** The first key after all changes. */
export const CHANGES_END: Uint8Array = Uint8Array.of(Space.changes + 1);

/**
 * Inverse of `changeKey`, whose `n` is returned as `taken`: the number of earlier changes in the
 * same revision.
 */
export function decodeChangeKey(key: Uint8Array): {
  readonly revision: Revision;
  readonly taken: number;
} {
  return { revision: readU64(key, 1) as Revision, taken: readU32(key, 9) };
}

export const META_KEY: Uint8Array = Uint8Array.of(Space.system, System.meta);
export const RETENTION_KEY: Uint8Array = Uint8Array.of(Space.system, System.retention);
export const ACCESS_RULES_KEY: Uint8Array = Uint8Array.of(Space.system, System.accessRules);
export const RESTORED_KEY: Uint8Array = Uint8Array.of(Space.system, System.restored);
export const KEPT_CREATION_KEY: Uint8Array = Uint8Array.of(Space.system, System.keptCreation);
export const RESET_BY_RESTORE_KEY: Uint8Array = Uint8Array.of(Space.system, System.resetByRestore);

export function sessionKey(session: number): Uint8Array {
  return systemKey(System.session, session);
}

/** All outcomes of a session are between (session, 0) and (session + 1, 0). */
export function sessionBatchKey(session: number, batchNo: number): Uint8Array {
  const bytes = systemKey(System.sessionBatch, session, 8);
  writeU64(bytes, SYSTEM_KEY_BYTES, batchNo);
  return bytes;
}

export function idempotencyTableKey(
  principal: string,
  namespace: string,
  idempotencyKey: string,
): Uint8Array {
  const principalBytes = encodeUtf8(principal);
  const keyBytes = encodeUtf8(idempotencyKey);
  const length = 2 + textLength(principalBytes) + asciiTextLength(namespace) + textLength(keyBytes);
  const bytes = new Uint8Array(length);
  // Here and below, byte 0 needs no assignment, because `Space.system` is 0.
  bytes[1] = System.idempotency;
  const namespaceOffset = writeText(bytes, 2, principalBytes);
  const keyOffset = writeAsciiText(bytes, namespaceOffset, namespace);
  writeText(bytes, keyOffset, keyBytes);
  return bytes;
}

export const DEFINITION_TOTALS_KEY: Uint8Array = Uint8Array.of(Space.system, System.definition);

/** `parts` are kind, namespace and name. With fewer, it is the prefix of all such keys. */
export function definitionKey(parts: readonly string[]): Uint8Array {
  const texts = parts.map((part) => encodeUtf8(part));
  const bytes = new Uint8Array(texts.reduce((length, text) => length + textLength(text), 2));
  bytes[1] = System.definition;
  let offset = 2;
  for (const text of texts) offset = writeText(bytes, offset, text);
  return bytes;
}

/** Bounds of the definitions whose ids begin with `parts`. */
export function definitionBounds(parts: readonly string[]): { from: Uint8Array; to: Uint8Array } {
  if (parts.length === 0) {
    // The bare prefix is `DEFINITION_TOTALS_KEY`, which is not a definition. The key of the empty
    // kind sorts after it, and before all definitions.
    return { from: definitionKey(['']), to: Uint8Array.of(Space.system, System.definition + 1) };
  }
  const to = definitionKey(parts);
  to[to.length - 1] = TERMINATOR + 1;
  return { from: definitionKey(parts), to };
}

export function compactionMarkKey(namespace: string): Uint8Array {
  return namespaceKey(System.compactionMark, namespace);
}

/** The system key of `kind`, a value of `System`, for one namespace. */
export function namespaceKey(kind: number, namespace: string): Uint8Array {
  const bytes = new Uint8Array(2 + asciiTextLength(namespace));
  bytes[1] = kind;
  writeAsciiText(bytes, 2, namespace);
  return bytes;
}

export const LEASE_COUNT_KEY: Uint8Array = Uint8Array.of(Space.system, System.lease);

export function leaseKey(lease: number): Uint8Array {
  return systemKey(System.lease, lease);
}

export function leaseAliasKey(namespace: string, alias: bigint): Uint8Array {
  const bytes = new Uint8Array(2 + asciiTextLength(namespace) + 8);
  bytes[1] = System.leaseAlias;
  new DataView(bytes.buffer).setBigInt64(writeAsciiText(bytes, 2, namespace), alias);
  return bytes;
}

export const LEASE_ALIAS_BOUNDS = {
  from: Uint8Array.of(Space.system, System.leaseAlias),
  to: Uint8Array.of(Space.system, System.leaseAlias + 1),
} as const;

/**
 * The key that records that a user key is attached to a lease. All such keys of a lease are between
 * (lease, '') and (lease + 1, '').
 */
export function leaseMemberKey(lease: number, identity: Uint8Array): Uint8Array {
  const bytes = systemKey(System.leaseMember, lease, identity.length);
  bytes.set(identity, SYSTEM_KEY_BYTES);
  return bytes;
}

/** Returns the identity in a lease member key, as a view. */
export function identityOfLeaseMember(leaseMember: Uint8Array): Uint8Array {
  return leaseMember.subarray(SYSTEM_KEY_BYTES);
}

export const UPLOAD_TOTALS_KEY: Uint8Array = Uint8Array.of(Space.system, System.upload);

export function uploadKey(upload: number): Uint8Array {
  return systemKey(System.upload, upload);
}

/** The first key after those of all uploads. */
export const UPLOADS_END: Uint8Array = Uint8Array.of(Space.system, System.upload + 1);

export function chunkKey(upload: number, n: number): Uint8Array {
  const bytes = systemKey(System.chunk, upload, 4);
  writeU32(bytes, SYSTEM_KEY_BYTES, n);
  return bytes;
}

export function releasedChunksKey(at: Revision, upload: number): Uint8Array {
  const bytes = systemKey(System.endedChunks, at, 8);
  writeU64(bytes, SYSTEM_KEY_BYTES, upload);
  return bytes;
}

/** The first key after all records of released chunks. */
export const RELEASED_CHUNKS_END: Uint8Array = Uint8Array.of(Space.system, System.endedChunks + 1);

/** Builds a system key: the byte 00, `kind` as a u8, `number` as a u64, and room for `extraBytes` bytes. */
export function systemKey(kind: number, number: number, extraBytes = 0): Uint8Array {
  const bytes = new Uint8Array(SYSTEM_KEY_BYTES + extraBytes);
  bytes[1] = kind;
  writeU64(bytes, 2, number);
  return bytes;
}

export function textLength(bytes: Uint8Array): number {
  let length = bytes.length + TERMINATOR_BYTES;
  for (let i = 0; i < bytes.length; i++) if (bytes[i] === ESCAPE) length += 1;
  return length;
}

export function asciiTextLength(text: string): number {
  return text.length + TERMINATOR_BYTES;
}

/** Returns the offset after the written text. */
function writeText(into: Uint8Array, offset: number, bytes: Uint8Array): number {
  let at = offset;
  for (let i = 0; i < bytes.length; i++) {
    const byte = bytes[i] as number;
    into[at++] = byte;
    if (byte === ESCAPE) into[at++] = ESCAPED_ZERO;
  }
  into[at++] = ESCAPE;
  into[at++] = TERMINATOR;
  return at;
}

/** Namespaces are ASCII without NUL (`command-validity.ts`), so nothing needs escaping. */
export function writeAsciiText(into: Uint8Array, offset: number, text: string): number {
  let at = offset;
  for (let i = 0; i < text.length; i++) into[at++] = text.charCodeAt(i);
  into[at++] = ESCAPE;
  into[at++] = TERMINATOR;
  return at;
}

/** The offset after the terminator of the text at `offset`. */
function textEnd(bytes: Uint8Array, offset: number): number {
  for (let at = offset; at + 1 < bytes.length; at++) {
    if (bytes[at] !== ESCAPE) continue;
    if (bytes[at + 1] === TERMINATOR) return at + TERMINATOR_BYTES;
    if (bytes[at + 1] !== ESCAPED_ZERO) throw new DecodeError('unknown escape');
    at += 1;
  }
  throw new DecodeError('unterminated text');
}

/**
 * Decodes one character at a time, because passing a very long text as arguments of
 * `String.fromCharCode` would overflow the stack.
 */
function readAsciiText(bytes: Uint8Array, offset: number, end: number): string {
  let text = '';
  for (let at = offset; at < end - TERMINATOR_BYTES; at++) {
    const byte = bytes[at] as number;
    if (byte === ESCAPE || byte > ASCII_MAX) throw new DecodeError('a namespace is not ASCII');
    text += String.fromCharCode(byte);
  }
  return text;
}

function readText(bytes: Uint8Array, offset: number, end: number): Uint8Array {
  const text = new Uint8Array(end - TERMINATOR_BYTES - offset);
  let length = 0;
  for (let at = offset; at < end - TERMINATOR_BYTES; at++) {
    const byte = bytes[at] as number;
    text[length++] = byte;
    if (byte === ESCAPE) at += 1;
  }
  return text.slice(0, length);
}
