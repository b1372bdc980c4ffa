import type { openLsmStore } from '@kvstore/sqlite';
import { openFileStore } from './file-store.ts';

export const STORAGE_DIRECTORY = 'storage/g0';

/** Opens the data of a member whose storage has stopped. `root` is the directory of the member. */
export function openStoppedStorage(root: string, label: string): ReturnType<typeof openLsmStore> {
  return openFileStore({ root, directory: STORAGE_DIRECTORY, label });
}
