/**
 * Asks for the current usage of one folder under a quota for folders. The same encoding of the
 * usage is stored for each folder.
 *
 *   query:  u8+namespace · u8+prefix of the quota · u16+folder
 *   result: u64 keys · u64 bytes · u64 bytes of uploads
 */
import { type ByteReader, type ByteWriter, decodeUtf8, encodeUtf8 } from '@kvstore/std';

export const FOLDER_QUOTAS_LEVEL = 30;

export interface FolderUsageQuery {
  readonly kind: 'folder-usage';
  readonly namespace: string;
  /** Names the quota. If there is none, the usage is 0. */
  readonly prefix: string;
  /** The prefix of the folder's keys, such as `users/ann/`. */
  readonly folder: Uint8Array;
}

export interface FolderUsage {
  readonly keys: number;
  /** The size of keys, values and tags. */
  readonly bytes: number;
  /** The bytes that uploads in progress will add. */
  readonly uploadBytes: number;
}

export function writeFolderUsageQuery(writer: ByteWriter, query: FolderUsageQuery): void {
  writer.bytes8(encodeUtf8(query.namespace)).bytes8(encodeUtf8(query.prefix)).bytes16(query.folder);
}

export function readFolderUsageQuery(reader: ByteReader): FolderUsageQuery {
  const text = (): string => decodeUtf8(reader.bytes8());
  return { kind: 'folder-usage', namespace: text(), prefix: text(), folder: reader.bytes16() };
}

export function writeFolderUsage(writer: ByteWriter, usage: FolderUsage): void {
  writer.u64(usage.keys).u64(usage.bytes).u64(usage.uploadBytes);
}

export function readFolderUsage(reader: ByteReader): FolderUsage {
  return { keys: reader.u64(), bytes: reader.u64(), uploadBytes: reader.u64() };
}
