/**
 * One entry in a segment file: a 64-byte header, the body, and zeros up to a multiple of eight.
 *
 *    0  magic           4
 *    4  header CRC-32C  4   over the 56 bytes that follow, seeded with the segment's fingerprint
 *    8  kind, length    4   kind in the high byte, then the length of the body
 *   12  body CRC-32C    4   over body and padding, with the same seed
 *   16  sequence        8   number of the record, without a gap over all segments
 *   24  synced          8   highest sequence that was durable when this record was written
 *   32  acknowledged    8   highest index that this member had acknowledged at that time
 *   40  index           8
 *   48  term            8
 *   56  chain           8   running hash of the log after this entry
 *
 * In an encrypted segment the chain is zero, and the body has the format described in
 * `log-cipher.ts`.
 *
 * The fingerprint is the checksum of the segment's header. As the seed, it ties a record to its
 * segment: a stale block, or one of another file, fails its checksum. The seed depends on the whole
 * log before the segment, so a client cannot predict it. A client therefore cannot store a value
 * whose bytes recovery would mistake for a record.
 *
 * A record's header has its own checksum. So a length is checked before it is used, and testing
 * whether a record begins at some offset costs 64 bytes.
 */
import { chain, crc32c, logIndex, term } from '@kvstore/std';
import type { LogIndex } from '@kvstore/std';
import type { Entry } from '@kvstore/raft';
import { EntryKind } from '@kvstore/raft';

export const RECORD_HEADER_BYTES = 64;
export const RECORD_ALIGNMENT = 8;
/** 1 MiB, as stored. The leader's batches make entries of at most 384 KiB. */
export const BODY_BYTES_MAX = 1 << 20;
export const RECORD_BYTES_MAX = RECORD_HEADER_BYTES + BODY_BYTES_MAX;
const Offset = {
  magic: 0,
  headerChecksum: 4,
  kindAndLength: 8,
  bodyChecksum: 12,
  sequence: 16,
  synced: 24,
  acknowledged: 32,
  index: 40,
  term: 48,
  chain: 56,
} as const;
const MAGIC = 0x4b56_5231;
const HEADER_CHECKSUM_FROM = 8;
const BODY_LENGTH_MASK = 0xff_ffff;
const TWO_32 = 0x1_0000_0000;
const U64_FIELDS_OFFSET = 16;
/** High word of 2^53-1. */
const HIGH_WORD_MAX = 0x1f_ffff;

export interface RecordHeader {
  readonly sequence: number;
  readonly synced: number;
  readonly index: LogIndex;
  /** Size of the record in the file. */
  readonly bytes: number;
}

export interface LogRecord {
  readonly sequence: number;
  readonly synced: number;
  readonly acknowledged: LogIndex;
  /** The body is a view into the decoded bytes. */
  readonly entry: Entry;
  /** Size of the record in the file. */
  readonly bytes: number;
}

export type DecodedRecord =
  | { readonly kind: 'record'; readonly record: LogRecord }
  /** The record needs `bytes` in all, and fewer were given. */
  | { readonly kind: 'incomplete'; readonly bytes: number }
  /** 64 zero bytes, as in the unused part of a segment. */
  | { readonly kind: 'unused' }
  /** If only the body is damaged, `header` holds the intact header, which says which record is lost. */
  | { readonly kind: 'bad'; readonly reason: string; readonly header?: RecordHeader };

/** Size of a record with a body of this length. */
export function recordBytes(bodyBytes: number): number {
  return Math.ceil((RECORD_HEADER_BYTES + bodyBytes) / RECORD_ALIGNMENT) * RECORD_ALIGNMENT;
}

/** The header fields that do not come from the entry. */
export interface RecordCounters {
  readonly sequence: number;
  readonly synced: number;
  readonly acknowledged: number;
}

/**
 * Writes the record at `offset` of `target`, which must have room for it. Returns the record's
 * size.
 */
export function encodeRecord(
  target: Uint8Array,
  offset: number,
  entry: Entry,
  counters: RecordCounters,
  fingerprint: number,
): number {
  const bytes = recordBytes(entry.body.length);
  const record = target.subarray(offset, offset + bytes);
  const view = new DataView(record.buffer, record.byteOffset, bytes);
  view.setUint32(Offset.magic, MAGIC);
  // The multiplication shifts the kind into the high byte.
  view.setUint32(Offset.kindAndLength, entry.kind * (BODY_LENGTH_MASK + 1) + entry.body.length);
  putU64(view, Offset.sequence, counters.sequence);
  putU64(view, Offset.synced, counters.synced);
  putU64(view, Offset.acknowledged, counters.acknowledged);
  putU64(view, Offset.index, entry.index);
  putU64(view, Offset.term, entry.term);
  putU64(view, Offset.chain, entry.chain);
  record.set(entry.body, RECORD_HEADER_BYTES);
  record.fill(0, RECORD_HEADER_BYTES + entry.body.length);
  view.setUint32(Offset.bodyChecksum, crc32c(record.subarray(RECORD_HEADER_BYTES), fingerprint));
  view.setUint32(Offset.headerChecksum, headerChecksum(record, fingerprint));
  return bytes;
}

export function decodeRecord(
  bytes: Uint8Array,
  offset: number,
  fingerprint: number,
): DecodedRecord {
  const available = bytes.length - offset;
  if (available < RECORD_HEADER_BYTES) return { kind: 'incomplete', bytes: RECORD_HEADER_BYTES };
  const header = bytes.subarray(offset, offset + RECORD_HEADER_BYTES);
  const view = new DataView(header.buffer, header.byteOffset, RECORD_HEADER_BYTES);
  if (view.getUint32(Offset.magic) !== MAGIC) {
    if (header.every(isZero)) return { kind: 'unused' };
    return { kind: 'bad', reason: 'no record begins here' };
  }
  if (view.getUint32(Offset.headerChecksum) !== headerChecksum(header, fingerprint)) {
    return { kind: 'bad', reason: 'the checksum of the record header does not match' };
  }
  if (!hasSafeIntegers(view)) {
    return { kind: 'bad', reason: 'a number in the record header is above 2^53-1' };
  }
  const kind = view.getUint8(Offset.kindAndLength);
  const bodyBytes = view.getUint32(Offset.kindAndLength) & BODY_LENGTH_MASK;
  const isKnownKind =
    kind === EntryKind.opening || kind === EntryKind.data || kind === EntryKind.configuration;
  if (!isKnownKind || bodyBytes > BODY_BYTES_MAX) {
    return { kind: 'bad', reason: `kind ${kind} with ${bodyBytes} bytes is unknown` };
  }
  const recordSize = recordBytes(bodyBytes);
  if (available < recordSize) return { kind: 'incomplete', bytes: recordSize };
  const paddedBody = bytes.subarray(offset + RECORD_HEADER_BYTES, offset + recordSize);
  if (crc32c(paddedBody, fingerprint) !== view.getUint32(Offset.bodyChecksum)) {
    const reason = 'the checksum of the body does not match';
    return { kind: 'bad', reason, header: readHeader(view) };
  }
  const entry: Entry = {
    index: logIndex(getU64(view, Offset.index)),
    term: term(getU64(view, Offset.term)),
    kind,
    chain: chain(getU64(view, Offset.chain)),
    body: paddedBody.subarray(0, bodyBytes),
  };
  const acknowledged = logIndex(getU64(view, Offset.acknowledged));
  const { sequence, synced } = readHeader(view);
  return { kind: 'record', record: { sequence, synced, acknowledged, entry, bytes: recordSize } };
}

/** The header of the record that begins at `offset`, even if its body is damaged. */
export function findHeader(
  bytes: Uint8Array,
  offset: number,
  fingerprint: number,
): RecordHeader | undefined {
  if (bytes.length - offset < RECORD_HEADER_BYTES) return undefined;
  // The first byte of the magic rules out most offsets before any view is allocated.
  if (bytes[offset] !== MAGIC >>> 24) return undefined;
  const header = bytes.subarray(offset, offset + RECORD_HEADER_BYTES);
  const view = new DataView(header.buffer, header.byteOffset, RECORD_HEADER_BYTES);
  if (view.getUint32(Offset.magic) !== MAGIC) return undefined;
  if (view.getUint32(Offset.headerChecksum) !== headerChecksum(header, fingerprint))
    return undefined;
  return hasSafeIntegers(view) ? readHeader(view) : undefined;
}

function readHeader(view: DataView): RecordHeader {
  return {
    sequence: getU64(view, Offset.sequence),
    synced: getU64(view, Offset.synced),
    index: logIndex(getU64(view, Offset.index)),
    bytes: recordBytes(view.getUint32(Offset.kindAndLength) & BODY_LENGTH_MASK),
  };
}

/** Whether all numbers are at most 2^53-1, as in every header that was written. */
function hasSafeIntegers(view: DataView): boolean {
  for (let at = U64_FIELDS_OFFSET; at < RECORD_HEADER_BYTES; at += 8) {
    if (view.getUint32(at) > HIGH_WORD_MAX) return false;
  }
  return true;
}

function headerChecksum(header: Uint8Array, fingerprint: number): number {
  return crc32c(header.subarray(HEADER_CHECKSUM_FROM, RECORD_HEADER_BYTES), fingerprint);
}

function isZero(byte: number): boolean {
  return byte === 0;
}

function putU64(view: DataView, at: number, value: number): void {
  view.setUint32(at, Math.floor(value / TWO_32));
  view.setUint32(at + 4, value >>> 0);
}

function getU64(view: DataView, at: number): number {
  return view.getUint32(at) * TWO_32 + view.getUint32(at + 4);
}
