/**
 * The first 4 KiB of a segment file. They are written and synced before the file gets its final
 * name. The fields, in order, with their sizes in bytes:
 *
 *   magic (8) · version (2) · `PLAIN_FIELDS` · [encryption header (`log-cipher.ts`), only in version 2]
 *   · zeros · CRC-32C (4) over all before it
 *
 * This checksum is also the segment's fingerprint, the seed for the checksums of its records. The
 * file is named after the sequence number of its first record. Sequence numbers count records in
 * write order. They diverge from log indexes once entries are overwritten or the whole log is
 * replaced.
 */
import {
  ByteReader,
  ByteWriter,
  crc32c,
  DecodeError,
  encodeUtf8,
  equalBytes,
  Field,
  struct,
  type ValueOf,
} from '@kvstore/std';
import {
  NO_CHAIN,
  readEncryptionHeader,
  type EncryptionHeader,
  writeEncryptionHeader,
} from './log-cipher.ts';

export const SEGMENT_HEADER_BYTES = 4096;
const MAGIC = encodeUtf8('KVLOGSEG');
const VERSION_PLAIN = 1;
const VERSION_ENCRYPTED = 2;

const PLAIN_FIELDS = struct({
  /** Names the cluster and group that own the log. */
  label: Field.text8,
  segmentBytes: Field.u64,
  firstSequence: Field.u64,
  /** The last entry before the segment at the time when the segment was begun. */
  previous: Field.logPosition,
});

export interface SegmentHeader extends ValueOf<typeof PLAIN_FIELDS> {
  /**
   * The encryption metadata, if the segment is encrypted. The file then stores `previous.chain`
   * only inside the encryption header, encrypted, and has `NO_CHAIN` in the plain field.
   */
  readonly encryption?: EncryptionHeader | undefined;
}

export type DecodedHeader =
  | { readonly kind: 'header'; readonly header: SegmentHeader; readonly fingerprint: number }
  | { readonly kind: 'bad'; readonly reason: string }
  /** The checksum is right, but this program cannot read the file. */
  | { readonly kind: 'foreign'; readonly reason: string };

export interface EncodedHeader {
  readonly bytes: Uint8Array;
  readonly fingerprint: number;
}

export function encodeHeader(header: SegmentHeader): EncodedHeader {
  const { previous, encryption } = header;
  const writer = new ByteWriter(SEGMENT_HEADER_BYTES);
  writer.raw(MAGIC).u16(encryption === undefined ? VERSION_PLAIN : VERSION_ENCRYPTED);
  const plainChain = encryption === undefined ? previous.chain : NO_CHAIN;
  PLAIN_FIELDS.write(writer, { ...header, previous: { ...previous, chain: plainChain } });
  if (encryption !== undefined) writeEncryptionHeader(writer, encryption);
  writer.raw(new Uint8Array(SEGMENT_HEADER_BYTES - 4 - writer.length));
  const fingerprint = crc32c(writer.view());
  return { bytes: writer.u32(fingerprint).finish(), fingerprint };
}

export function decodeHeader(bytes: Uint8Array): DecodedHeader {
  if (bytes.length < SEGMENT_HEADER_BYTES) return { kind: 'bad', reason: 'the file is too short' };
  const body = bytes.subarray(0, SEGMENT_HEADER_BYTES - 4);
  const fingerprint = crc32c(body);
  try {
    if (new ByteReader(bytes.subarray(SEGMENT_HEADER_BYTES - 4)).u32() !== fingerprint) {
      return { kind: 'bad', reason: 'the checksum of the segment header does not match' };
    }
    const reader = new ByteReader(body);
    if (!equalBytes(reader.raw(MAGIC.length), MAGIC)) {
      return { kind: 'foreign', reason: 'this is not a log segment' };
    }
    const version = reader.u16();
    if (version !== VERSION_PLAIN && version !== VERSION_ENCRYPTED) {
      return { kind: 'foreign', reason: `format version ${version} is unknown to this program` };
    }
    const fields = PLAIN_FIELDS.read(reader);
    const header =
      version === VERSION_PLAIN ? fields : { ...fields, encryption: readEncryptionHeader(reader) };
    return { kind: 'header', header, fingerprint };
  } catch (error) {
    if (error instanceof DecodeError) return { kind: 'bad', reason: error.message };
    throw error;
  }
}

const NAME_DIGITS = 20;
const NAME = /^\d{20}\.log$/;

export function segmentName(firstSequence: number): string {
  return `${String(firstSequence).padStart(NAME_DIGITS, '0')}.log`;
}

export function isSegmentName(name: string): boolean {
  return NAME.test(name);
}

export function firstSequenceOf(name: string): number {
  return Number(name.slice(0, NAME_DIGITS));
}
