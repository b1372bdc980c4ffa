import { NodeDisk } from '@kvstore/disk';
import type { LsmStore } from '@kvstore/lsm';
import { openLsmStore } from '@kvstore/sqlite';
import { KEY_RULES } from '@kvstore/state-machine';
import { realClock, realTimers, rethrow } from '@kvstore/testing';

type Options = Parameters<typeof openLsmStore>[0];

/** Opens the files of a storage below `root` in this process. By default, damage is not set aside. */
export function openFileStore(
  options: Partial<Options> & Pick<Options, 'root' | 'directory' | 'label'>,
): Promise<LsmStore> {
  return openLsmStore({
    disk: new NodeDisk(options.root),
    timers: realTimers,
    clock: realClock,
    keys: KEY_RULES,
    setsAside: false,
    onFatal: rethrow,
    ...options,
  });
}
