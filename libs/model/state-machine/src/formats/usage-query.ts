/**
 * The `usage` query: the number and size of the keys with a prefix, grouped by folder. The query
 * visits every key, one slice at a time, and sends no value. All slices use the same read point (a
 * revision and a log time; `point` below), so their sum is consistent.
 *
 *   query:  u8+namespace · u16+prefix · u16+delimiter (empty: none) · point · u16+resume at (empty: none)
 *   result: point · u32 groups × (u16+name · u32 keys · u64 bytes) · u16+resume at (empty: last slice)
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
} from '@kvstore/std';
import { type ReadPoint, readReadPoint, writeReadPoint } from '../queries/read-point.ts';

export interface UsageQuery {
  readonly kind: 'usage';
  readonly namespace: string;
  readonly prefix: Uint8Array;
  /** A folder name ends at the first delimiter after `prefix`. If empty, each key is a group of its own. */
  readonly delimiter: Uint8Array;
  /** Undefined reads the current state. Later slices pass the read point of the first slice. */
  readonly at: ReadPoint | undefined;
  /** Where the previous slice ended. Undefined for the first slice. */
  readonly resumeAt: Uint8Array | undefined;
}

/** A folder, or a key that is not in any folder. */
export interface UsageGroup {
  readonly name: Uint8Array;
  readonly keys: number;
  /** The size of the keys and values, as a quota counts it. */
  readonly bytes: number;
}

export interface UsageResult {
  readonly at: ReadPoint;
  /** In the order of their keys. The last one may continue in the next slice. */
  readonly groups: readonly UsageGroup[];
  /** Where the next slice begins. Undefined after the last slice. */
  readonly resumeAt: Uint8Array | undefined;
}

const NONE = new Uint8Array(0);

export function writeUsageQuery(writer: ByteWriter, query: UsageQuery): void {
  writer.bytes8(encodeUtf8(query.namespace)).bytes16(query.prefix).bytes16(query.delimiter);
  writeReadPoint(writer, query.at);
  writer.bytes16(query.resumeAt ?? NONE);
}

export function readUsageQuery(reader: ByteReader): UsageQuery {
  return {
    kind: 'usage',
    namespace: decodeUtf8(reader.bytes8()),
    prefix: reader.bytes16(),
    delimiter: reader.bytes16(),
    at: readReadPoint(reader),
    resumeAt: readPosition(reader),
  };
}

export function readUsageResult(reader: ByteReader): UsageResult {
  const at = readReadPoint(reader);
  if (at === undefined) throw new DecodeError('usage without its point');
  const groups = reader.list(reader.u32(), () => ({
    name: reader.bytes16(),
    keys: reader.u32(),
    bytes: reader.u64(),
  }));
  return { at, groups, resumeAt: readPosition(reader) };
}

function readPosition(reader: ByteReader): Uint8Array | undefined {
  const key = reader.bytes16();
  return key.length === 0 ? undefined : key;
}
