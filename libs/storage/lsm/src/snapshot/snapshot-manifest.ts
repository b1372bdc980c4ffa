/**
 * The manifest of a snapshot, as another storage receives it. File names are left out, because each
 * storage chooses its own. The manifest comes from another machine, so everything in it is checked.
 *
 * Three numbers are distinct here: `version` belongs to this encoding, `format` to the store's
 * manifest, and `formatVersion` to a segment.
 *
 *   version 1: format 2
 *   version 2: format 3, which adds `historyFrom`, the revision below which history may be gone
 *   version 3: format 3 with an encrypted segment; unencrypted segments have an empty data key
 *
 * In the layout, `·` means "followed by", and `u32+x` means x preceded by its length as a u32.
 *
 *   header:  u16 version · u64 index · u64 term · u64 chain · u64 historyFrom (from version 2 on)
 *            · u32 number of segments
 *   segment: u32+properties · u64 file size · u8+SHA-256 · u16+data key (only in version 3)
 */
import {
  ByteReader,
  ByteWriter,
  chain,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  logIndex,
  term,
} from '@kvstore/std';
import {
  decodeProperties,
  encodeProperties,
  SEGMENT_FORMAT_VERSION,
  type SegmentProperties,
} from '../segment/segment-metadata.ts';
import { manifestFault } from '../version/manifest-edit.ts';
import type { ManifestFormat, ManifestState } from '../version/manifest.ts';

/** The snapshot version for each manifest format. The first release reads and writes version 1. */
const VERSION_OF_FORMAT = { 2: 1, 3: 2 } as const;
const VERSION_WITH_KEYS = 3;
/**
 * The exclusive upper bound for the ids of received segments. It leaves room for the ids of later
 * segments.
 */
const ID_END = 2 ** 31;
/** A segment's hash is checked strictly, because it also becomes the name of the received file. */
const SHA256 = /^[0-9a-f]{64}$/;
const SEGMENT_OVERHEAD_BYTES = 256;
const NO_KEY = new Uint8Array(0);

/** A segment of a snapshot: `SegmentMetadata` without the file name. */
export interface SnapshotSegment extends SegmentProperties {
  readonly bytes: number;
  readonly sha256: string;
  readonly dataKey?: Uint8Array;
}

/** The content of a store's manifest, without the file names of its segments. */
export interface SnapshotState extends Omit<ManifestState, 'segments'> {
  readonly segments: readonly SnapshotSegment[];
}

export function encodeSnapshotManifest(state: SnapshotState): Uint8Array {
  const { position, segments, format, historyFrom } = state;
  const version = versionOf(state);
  const writer = new ByteWriter(64 + segments.length * SEGMENT_OVERHEAD_BYTES)
    .u16(version)
    .u64(position.index)
    .u64(position.term)
    .u64(position.chain);
  if (format === 3) writer.u64(historyFrom);
  writer.u32(segments.length);
  for (const segment of segments) {
    writer.bytes32(encodeProperties(segment)).u64(segment.bytes).bytes8(encodeUtf8(segment.sha256));
    if (version === VERSION_WITH_KEYS) writer.bytes16(segment.dataKey ?? NO_KEY);
  }
  return writer.finish();
}

/** Throws `DecodeError`. */
export function decodeSnapshotManifest(manifest: Uint8Array): SnapshotState {
  const reader = new ByteReader(manifest);
  const version = reader.u16();
  const format = formatOf(version);
  const index = logIndex(reader.u64());
  const position = { index, term: term(reader.u64()), chain: chain(reader.u64()) };
  const historyFrom = format === 3 ? reader.u64() : 0;
  const segments: SnapshotSegment[] = [];
  for (let left = reader.u32(); left > 0; left--) {
    const properties = decodeProperties(reader.bytes32());
    const bytes = reader.u64();
    const sha256 = decodeUtf8(reader.bytes8());
    if (!SHA256.test(sha256)) throw new DecodeError('no SHA-256');
    const dataKey = version === VERSION_WITH_KEYS ? reader.bytes16() : NO_KEY;
    segments.push({ ...properties, bytes, sha256, ...(dataKey.length > 0 && { dataKey }) });
  }
  reader.end();
  const state = { segments, position, format, historyFrom };
  const fault = manifestFault(state) ?? fileFault(segments);
  if (fault !== undefined) throw new DecodeError(`a snapshot has ${fault}`);
  if (versionOf(state) !== version) throw new DecodeError('a snapshot has lost its data keys');
  return state;
}

function versionOf({ format, segments }: SnapshotState): number {
  const hasKeys = segments.some(({ dataKey }) => dataKey !== undefined);
  return hasKeys ? VERSION_WITH_KEYS : VERSION_OF_FORMAT[format];
}

function formatOf(version: number): ManifestFormat {
  if (version === VERSION_OF_FORMAT[2]) return 2;
  if (version === VERSION_OF_FORMAT[3] || version === VERSION_WITH_KEYS) return 3;
  throw new DecodeError('unknown snapshot version');
}

function fileFault(segments: readonly SnapshotSegment[]): string | undefined {
  const files = new Set<string>();
  for (const { formatVersion, id, bytes, sha256, dataKey } of segments) {
    if (formatVersion < 1 || formatVersion > SEGMENT_FORMAT_VERSION) {
      return 'a segment of an unknown format';
    }
    if (formatVersion === 1 && dataKey !== undefined) return 'an encrypted segment of format 1';
    if (id >= ID_END) return 'an id that is too high';
    if (bytes === 0) return 'an empty segment';
    if (files.has(sha256)) return 'a duplicate segment';
    files.add(sha256);
  }
  return undefined;
}
