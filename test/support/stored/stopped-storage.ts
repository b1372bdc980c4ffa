import { NodeDisk } from '@kvstore/disk';
import { openLsmStore } from '@kvstore/sqlite';
import { KEY_RULES } from '@kvstore/state-machine';
import { realClock, realTimers } from '@kvstore/testing';

export const STORAGE_DIRECTORY = 'storage/g0';

/** Opens the data of a member whose storage has stopped. `root` is the directory of the member. */
export function openStoppedStorage(root: string, label: string): ReturnType<typeof openLsmStore> {
  return openLsmStore({
    disk: new NodeDisk(root),
    root,
    directory: STORAGE_DIRECTORY,
    label,
    timers: realTimers,
    clock: realClock,
    keys: KEY_RULES,
    setsAside: false,
    onFatal: (error) => {
      throw error;
    },
  });
}
