/** The exports of the storage service, for the apps that embed it. */
export { observeStorage } from './storage-metrics.ts';
export { REPLICA, STORAGE_SELF } from './storage-tokens.ts';
export { StorageModule } from './storage.module.ts';
export { stopReplica } from './stop-replica.ts';
