/** The exports of the storage service, for the apps that embed it. */
export { StorageModule } from './storage.module.ts';
export { StorageService } from './storage-service.ts';
