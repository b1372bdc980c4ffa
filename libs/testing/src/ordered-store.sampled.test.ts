/** Runs the conformance suites on every store: in memory, the engine, and the engine on files. */
import { mkdtemp, rm } from 'node:fs/promises';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import type { Keyring } from '@kvstore/encryption';
import { lsmConfig, type KeyRules, type LsmConfig } from '@kvstore/lsm';
import type { ReplicaStore } from '@kvstore/replica';
import { openLsmStore, SegmentThread } from '@kvstore/sqlite';
import { encodeUtf8 } from '@kvstore/std';
import { openMemoryStore } from './engine-memory.ts';
import { amount } from './evidence.ts';
import { MemoryKeyring } from './keyring-memory.ts';
import { realClock, realTimers } from './local-cluster.ts';
import type { StoreHarness } from './log-store-conformance.ts';
import { orderedStoreConformance, replicaStoreConformance } from './ordered-store-conformance.ts';
import { MemoryOrderedStore } from './ordered-store-memory.ts';
import { MemoryReplicaStore } from './replica-store-memory.ts';
import { storeSnapshotConformance } from './store-snapshot-conformance.ts';
import { MemoryEngineFiles } from './engine-files-memory.ts';

const thread = new SegmentThread();
afterAll(() => thread.close());

/** Of the keys of the suite, `k/a/1`, `s/12/34` and `v/a/0999` have versions at their end. */
const keys: KeyRules = {
  filters: [
    { begins: [...encodeUtf8('k/')], leavesOut: 1 },
    { begins: [...encodeUtf8('s/')], leavesOut: 2 },
    { begins: [...encodeUtf8('v/')], leavesOut: 4 },
    { begins: [], leavesOut: 'all' },
  ],
};

function failLoudly(error: Error): void {
  throw error;
}

function engineInMemory(config: Partial<LsmConfig>): () => Promise<StoreHarness<ReplicaStore>> {
  return async () => {
    const files = new MemoryEngineFiles();
    return {
      open: () =>
        openMemoryStore({
          config: lsmConfig(config),
          files,
          setsAside: true,
          timers: realTimers,
          keys,
          onFatal: failLoudly,
        }),
    };
  };
}

async function engineOnFiles(keyring?: Keyring): Promise<StoreHarness<ReplicaStore>> {
  const root = await mkdtemp(join(tmpdir(), 'kvstore-engine-'));
  return {
    open: () =>
      openLsmStore({
        disk: new NodeDisk(root),
        root,
        directory: 'g0/storage',
        label: 'test',
        timers: realTimers,
        clock: realClock,
        setsAside: true,
        keys,
        keyring,
        thread,
        onFatal: failLoudly,
      }),
    dispose: () => rm(root, { recursive: true, force: true }),
  };
}

orderedStoreConformance('MemoryOrderedStore', async () => ({
  open: async () => new MemoryOrderedStore(),
}));

function conformance(name: string, make: () => Promise<StoreHarness<ReplicaStore>>): void {
  replicaStoreConformance(name, make);
  storeSnapshotConformance(name, make);
}

conformance('MemoryReplicaStore', async () => {
  let store: MemoryReplicaStore | undefined;
  return { open: async () => (store = store?.reopen() ?? new MemoryReplicaStore()) };
});

conformance('LsmStore', engineInMemory({}));
conformance(
  'LsmStore with tiny memtables and blocks, without caches',
  engineInMemory({ memtableBytes: 256, blockBytes: 32, blockCacheBytes: 0, indexCacheBytes: 0 }),
);
replicaStoreConformance('LsmStore on SQLite files', () => engineOnFiles());
// In a quick run, the tests of `@kvstore/sqlite` copy snapshots between files.
if (amount(0, 1) > 0) {
  storeSnapshotConformance('LsmStore on SQLite files', () => engineOnFiles());
  conformance('LsmStore on encrypted files', () => engineOnFiles(new MemoryKeyring()));
}
