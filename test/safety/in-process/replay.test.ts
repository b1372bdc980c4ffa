/**
 * A storage that starts behind its log replays it as it was first applied: memtable by memtable.
 * What the log holds above the durable position may be many times what fits the memory.
 */
import { lsmConfig, type LsmStore } from '@kvstore/lsm';
import type { NodeId } from '@kvstore/std';
import { KEY_RULES } from '@kvstore/state-machine';
import {
  eventually,
  LocalCluster,
  MemoryEngineFiles,
  MemoryHardState,
  MemoryLogStore,
  openMemoryStore,
  realTimers,
} from '@kvstore/testing';
import { get, put } from '../../support/requests.ts';

const KIB = 1024;
const VALUE = 'v'.repeat(20 * KIB);
const VALUES = 100;
const MEMTABLE_BYTES = 128 * KIB;
const NUM_MEMTABLES = 2;
/** The largest size of one entry with its overhead, by which a memtable may exceed its limit. */
const ENTRY_BYTES_MAX = 400 * KIB;

test('a log that holds many memtables is replayed with no more live memtables than in normal operation', async () => {
  let log = new MemoryLogStore();
  let hardStates = new MemoryHardState();
  let files = new MemoryEngineFiles();
  let peakBytes = 0;
  let store: LsmStore | undefined;
  const openStores = async (_node: NodeId, storeFailed: (error: unknown) => void) => {
    const opened = await openMemoryStore({
      files,
      config: lsmConfig({ memtableBytes: MEMTABLE_BYTES, numMemtables: NUM_MEMTABLES }),
      timers: realTimers,
      keys: KEY_RULES,
      onFatal: storeFailed,
    });
    const endEntry = opened.endEntry.bind(opened);
    opened.endEntry = (...entry) => {
      endEntry(...entry);
      peakBytes = Math.max(peakBytes, opened.statistics.memtableBytes);
    };
    store = opened;
    log = log.crash();
    hardStates = hardStates.crash();
    return { log, hardStates, store: opened };
  };

  const cluster = new LocalCluster({ members: 1, openStores });
  await cluster.startAll();
  const client = cluster.client();
  await eventually('a session', () => client.notReadyReason === undefined);
  for (let i = 0; i < VALUES; i++) {
    const written = await client.write(put(`key-${i}`, VALUE), 5_000);
    expect(written.kind).toBe('decided');
  }
  const [node] = cluster.nodes as [NodeId];
  const applied = store?.applied.index ?? 0;
  await cluster.stop(node);

  // Start with empty files, as if nothing had been durable.
  files = new MemoryEngineFiles();
  const memtables = { alive: 0 };
  files.segments.hook = async () => {
    memtables.alive = Math.max(memtables.alive, store?.statistics.frozenMemtables ?? 0);
    await new Promise(setImmediate);
  };
  peakBytes = 0;
  await cluster.start(node);
  await eventually('everything is applied', () => (store?.applied.index ?? 0) >= applied);

  expect(VALUES * VALUE.length).toBeGreaterThan(8 * NUM_MEMTABLES * MEMTABLE_BYTES - KIB * KIB);
  expect(memtables.alive).toBe(NUM_MEMTABLES);
  expect(peakBytes).toBeLessThan(NUM_MEMTABLES * (MEMTABLE_BYTES + ENTRY_BYTES_MAX));
  for (const i of [0, VALUES - 1]) {
    const found = await client.get(get(`key-${i}`), 5_000);
    expect(found.kind).toBe('found');
  }
  await cluster.end();
});
