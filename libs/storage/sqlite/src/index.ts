/**
 * sqlite: the files of the storage engine as SQLite databases, the lock on a data directory, and
 * `openLsmStore`, which combines them with the engine. No other lib uses the driver or TypeORM.
 */
export { loadCodec } from './block-codec.ts';
export { acquireDirectoryLock, DirectoryInUseError } from './directory-lock.ts';
export type { DirectoryLock } from './directory-lock.ts';
export { openLsmStore } from './open-lsm-store.ts';
export type { LsmStoreOptions } from './open-lsm-store.ts';
export { StoreEncryption } from './store-encryption.ts';
export { SegmentThread } from './segment-thread.ts';
