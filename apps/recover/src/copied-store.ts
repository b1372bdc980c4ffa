/**
 * Opens the copy that recovery makes of a surviving node's storage, so that the remaining entries
 * of the node's log can be applied to the copy.
 */
import { systemClock, systemTimers, StartError } from '@kvstore/lifecycle';
import { NodeDisk } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import type { LsmStore } from '@kvstore/lsm';
import { openLsmStore } from '@kvstore/sqlite';
import { KEY_RULES } from '@kvstore/state-machine';

const MIB = 1024 * 1024;
/** Smaller buffers than a running storage has, because each entry is applied only once, in order. */
const SMALL_BUFFERS = {
  memtableBytes: 32 * MIB,
  numMemtables: 2,
  blockCacheBytes: 16 * MIB,
  indexCacheBytes: 32 * MIB,
};
const POLL_MS = 500;
/** How long a flush may keep failing. The engine itself retries forever. */
const FAILING_MS_MAX = 3_000;

interface StoreCopy {
  readonly root: string;
  /** Names the cluster, group and node. Data with another label is refused. */
  readonly label: string;
  readonly folder: string;
  readonly keyring: Keyring | undefined;
}

/**
 * Opens the store in `root`, runs `use`, makes its changes durable, and closes the store. `folder`
 * is the data's original location, for error messages. Rejects with the first failure, including a
 * background failure.
 */
export async function withCopiedStore<Result>(
  { root, label, folder, keyring }: StoreCopy,
  use: (store: LsmStore) => Promise<Result>,
): Promise<Result> {
  // Background errors call `fail`, which rejects `failure`, and so ends the `Promise.race` below.
  let fail: (error: Error) => void = () => undefined;
  const failure = new Promise<never>((_, reject) => (fail = reject));
  // Prevent an unhandled rejection if `fail` is called outside of that race.
  failure.catch(() => undefined);
  const store = await openLsmStore({
    disk: new NodeDisk(root),
    root,
    directory: 'storage/g0',
    label,
    timers: systemTimers,
    clock: systemClock,
    keys: KEY_RULES,
    keyring,
    config: SMALL_BUFFERS,
    // Fail on damaged data, instead of moving it aside and starting empty.
    setsAside: false,
    onFatal: (error) => fail(error),
  });
  const flushMonitor = monitorFlushes(store, fail);
  try {
    // The surviving node had already fenced this data (marked it as untrustworthy).
    if (store.damage !== undefined) throw fencedError(folder, store.damage);
    const work = async (): Promise<Result> => {
      const result = await use(store);
      await store.flush();
      await store.verify();
      return result;
    };
    const result = await Promise.race([work(), failure]);
    await store.close();
    return result;
  } catch (error) {
    // Here a fence only serves to disable the store. Otherwise closing it would retry the flush
    // forever on a full disk. The copy is deleted anyway.
    await store.fence(error as Error).catch(() => undefined);
    await store.close().catch(() => undefined);
    throw error;
  } finally {
    clearInterval(flushMonitor);
  }
}

function monitorFlushes(store: LsmStore, fail: (error: Error) => void): NodeJS.Timeout {
  let failingMs = 0;
  return setInterval(() => {
    const { flushError } = store.statistics;
    failingMs = flushError === undefined ? 0 : failingMs + POLL_MS;
    if (flushError === undefined || failingMs < FAILING_MS_MAX) return;
    fail(
      new StartError(
        'DISK_FULL',
        `the new data directory cannot be written: ${flushError}`,
        'Free space on its disk, and run the command again. Nothing was changed.',
      ),
    );
  }, POLL_MS);
}

function fencedError(folder: string, why: Error): StartError {
  return new StartError(
    'DATA_DIR_DAMAGED',
    `the storage in ${folder} was found to be wrong and must not be served: ${why.message}`,
    `Use the data of another node. If there is none, delete ${folder}/storage/g0.fenced, and run the command again.`,
    why,
  );
}
