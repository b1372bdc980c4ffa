/**
 * The properties of a segment, which both the manifest and the segment file hold. The two copies
 * are compared when a segment is opened, so an undamaged file in the wrong place is noticed.
 *
 * Properties layout: u16 format version, u8 compression, u64 id, label with u8 length, u8 level,
 * log position (u64 index, u64 term, u64 chain), u64 entries, u64 tombstones, u32 blocks, first and
 * last key with u16 length. From format 2 on: u64 history bytes, u64 newest revision, u64 raw
 * bytes, u32 number of value files, and for each: u32 id, u64 bytes.
 */
import {
  ByteReader,
  ByteWriter,
  chain,
  crc32c,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  logIndex,
  term,
  type LogPosition,
} from '@kvstore/std';
import { putU32 } from './u32.ts';

/**
 * Format 1 is from the first release. Format 2 stores its blocks in one SQLite blob instead of in
 * table rows, and adds compression, value files and statistics about history. Format 2 is written
 * from feature level 5 on (`KeyRules`).
 */
export type SegmentFormat = 1 | 2;
export const SEGMENT_FORMAT_VERSION = 2 satisfies SegmentFormat;

/** How the blocks of a segment are compressed. The first release supports only `none`. */
export const Compression = { none: 0, snappy: 1, zstd: 2, lz4: 3 } as const;
export type Compression = (typeof Compression)[keyof typeof Compression];

/**
 * The pseudo-level of value files. They have the same layout as segments, but are only read through
 * the segments that refer to them.
 */
export const VALUE_LEVEL = 7;

/** How much of a value file a segment refers to. */
export interface ValueFileUsage {
  /** The id of the value file. */
  readonly file: number;
  /** Size of the values before they were compressed. */
  readonly bytes: number;
}

export interface SegmentProperties {
  readonly formatVersion: number;
  readonly compression: Compression;
  /** 1, 2, 3… in the order of freezing, within one data directory. */
  readonly id: number;
  /** Names the cluster, group and node to which the data belongs. */
  readonly label: string;
  /** 0 for segments written by a flush, which may overlap. `VALUE_LEVEL` for value files. */
  readonly level: number;
  /** The position in the Raft log of the last writes in this segment. */
  readonly position: LogPosition;
  /** The number of key-value pairs in the segment. */
  readonly entries: number;
  readonly tombstones: number;
  readonly blocks: number;
  readonly firstKey: Uint8Array;
  readonly lastKey: Uint8Array;
  /**
   * The size of the entries that are kept only as history: change-log records, and versions
   * superseded within this segment. They can be dropped once the oldest readable revision has
   * reached `newestRevision`. 0 in format 1.
   */
  readonly historyBytes: number;
  /** The highest revision of a version or change in the segment. 0 in format 1. */
  readonly newestRevision: number;
  /** Size of the blocks before they were compressed. 0 in format 1, which compresses nothing. */
  readonly rawBytes: number;
  /** The value files to which the segment refers. A value file lists itself, with all its values. */
  readonly values: readonly ValueFileUsage[];
}

/** The manifest's record of a segment: the properties, plus facts about the file as a whole. */
export interface SegmentMetadata extends SegmentProperties {
  /** File name in the directory of segments. */
  readonly file: string;
  /** Size of the file. */
  readonly bytes: number;
  /** SHA-256 of the whole file, in lower-case hexadecimal. */
  readonly sha256: string;
  /**
   * The wrapped data key of an encrypted file, which only the SQLite adapter understands. Absent
   * for an unencrypted file.
   */
  readonly dataKey?: Uint8Array;
}

export function encodeProperties(properties: SegmentProperties): Uint8Array {
  const writer = new ByteWriter(256)
    .u16(properties.formatVersion)
    .u8(properties.compression)
    .u64(properties.id)
    .bytes8(encodeUtf8(properties.label))
    .u8(properties.level)
    .u64(properties.position.index)
    .u64(properties.position.term)
    .u64(properties.position.chain)
    .u64(properties.entries)
    .u64(properties.tombstones)
    .u32(properties.blocks)
    .bytes16(properties.firstKey)
    .bytes16(properties.lastKey);
  if (properties.formatVersion >= 2) {
    writer.u64(properties.historyBytes).u64(properties.newestRevision).u64(properties.rawBytes);
    writer.u32(properties.values.length);
    for (const { file, bytes } of properties.values) writer.u32(file).u64(bytes);
  }
  return writer.finish();
}

/** Throws `DecodeError`. The caller must check `formatVersion` before it uses the other properties. */
export function decodeProperties(bytes: Uint8Array): SegmentProperties {
  const reader = new ByteReader(bytes);
  const formatVersion = reader.u16();
  const properties: SegmentProperties = {
    formatVersion,
    compression: compressionOf(reader.u8(), formatVersion),
    id: reader.u64(),
    label: decodeUtf8(reader.bytes8()),
    level: reader.u8(),
    position: {
      index: logIndex(reader.u64()),
      term: term(reader.u64()),
      chain: chain(reader.u64()),
    },
    entries: reader.u64(),
    tombstones: reader.u64(),
    blocks: reader.u32(),
    firstKey: reader.bytes16(),
    lastKey: reader.bytes16(),
    historyBytes: formatVersion >= 2 ? reader.u64() : 0,
    newestRevision: formatVersion >= 2 ? reader.u64() : 0,
    rawBytes: formatVersion >= 2 ? reader.u64() : 0,
    values: formatVersion >= 2 ? decodeValueFileUsages(reader) : [],
  };
  reader.end();
  return properties;
}

function decodeValueFileUsages(reader: ByteReader): readonly ValueFileUsage[] {
  const usages: ValueFileUsage[] = [];
  for (let left = reader.u32(); left > 0; left--) {
    usages.push({ file: reader.u32(), bytes: reader.u64() });
  }
  return usages;
}

/** Throws `DecodeError` if the compression is unknown or not supported by this format. */
export function compressionOf(code: number, formatVersion: number): Compression {
  const known = Object.values(Compression).find((compression) => compression === code);
  if (known === undefined || (formatVersion < 2 && known !== Compression.none)) {
    throw new DecodeError('unknown compression');
  }
  return known;
}

/**
 * The parts of a segment other than blocks. Each has a reserved number, which takes the place of
 * the block number in `segmentChecksum`.
 */
export const SegmentPart = {
  index: 0xffff_ffff,
  filter: 0xffff_fffe,
  properties: 0xffff_fffd,
} as const;
export type SegmentPart = (typeof SegmentPart)[keyof typeof SegmentPart];

/** Reused for the u64 id and the u32 number. */
const checkedPlace = new Uint8Array(12);

/**
 * CRC-32C over the segment's id, the number of the block (or `SegmentPart`) and the bytes.
 * Including the id and the number detects an undamaged block in the wrong place.
 */
export function segmentChecksum(segmentId: number, blockOrPart: number, bytes: Uint8Array): number {
  putU32(checkedPlace, 0, Math.floor(segmentId / 2 ** 32));
  putU32(checkedPlace, 4, segmentId >>> 0);
  putU32(checkedPlace, 8, blockOrPart);
  return crc32c(bytes, crc32c(checkedPlace));
}
