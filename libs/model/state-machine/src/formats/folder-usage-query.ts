/**
 * Asks for the current usage of one folder under a quota for folders. The same encoding of the
 * usage is stored for each folder.
 */
import { constant, Field, struct, type ValueOf } from '@kvstore/std';

export const FOLDER_QUOTAS_LEVEL = 30;

export const FOLDER_USAGE_QUERY = struct({
  kind: constant('folder-usage'),
  namespace: Field.text8,
  /** Names the quota. If there is none, the usage is 0. */
  prefix: Field.text8,
  /** The prefix of the folder's keys, such as `users/ann/`. */
  folder: Field.bytes16,
});

export type FolderUsage = ValueOf<typeof FOLDER_USAGE>;
const FOLDER_USAGE = struct({
  keys: Field.u64,
  /** The size of keys, values and tags. */
  bytes: Field.u64,
  /** The bytes that uploads in progress will add. */
  uploadBytes: Field.u64,
});

export const { write: writeFolderUsage, read: readFolderUsage } = FOLDER_USAGE;
