/**
 * The stores that are measured, each through its fastest API for the same work. All stores get the
 * same block cache size and, where applicable, the same memtable size. LevelDB is also measured
 * with its own defaults.
 */
import { createRequire } from 'node:module';
import { join } from 'node:path';
import { NodeDisk } from '@kvstore/disk';
import { DEFAULT_LSM_CONFIG } from '@kvstore/lsm';
import { openLsmStore } from '@kvstore/sqlite';
import { chain, crash, logIndex, term } from '@kvstore/std';
import { realClock, realTimers } from '@kvstore/testing';
import type { Pair } from './data-set.ts';

export interface Store {
  /** Writes the batch atomically. The pairs are readable once this resolves. */
  write(batch: readonly Pair[]): Promise<unknown>;
  get(key: Buffer): Uint8Array | undefined;
  /** Reads the keys and values of up to `limit` entries, starting at `from`. Returns the number read. */
  scan(from: Buffer, limit: number): Promise<number>;
  statistics(): unknown;
  close(): Promise<void>;
}

export interface StoreKind {
  readonly durability: string;
  open(directory: string): Promise<Store>;
}

const LEVELDB_DURABILITY = 'its own log, `sync: false`: a power cut takes the last writes';

export const STORES = {
  kvstore: {
    durability:
      'no log of its own: after a crash the consensus log, which is not measured here, has what no segment has',
    open: openKvstore,
  },
  leveldb: {
    durability: LEVELDB_DURABILITY,
    open: (directory) =>
      openLeveldb(directory, {
        cacheSize: DEFAULT_LSM_CONFIG.blockCacheBytes,
        writeBufferSize: DEFAULT_LSM_CONFIG.memtableLogBytes,
      }),
  },
  'leveldb-defaults': {
    durability: LEVELDB_DURABILITY,
    open: (directory) => openLeveldb(directory, {}),
  },
  lmdb: {
    durability: 'no log, `noSync`: a power cut may damage everything',
    open: openLmdb,
  },
} satisfies Readonly<Record<string, StoreKind>>;

export type StoreName = keyof typeof STORES;

async function openKvstore(directory: string): Promise<Store> {
  const store = await openLsmStore({
    disk: new NodeDisk(directory),
    root: directory,
    directory: 'engine',
    label: 'bench',
    timers: realTimers,
    clock: realClock,
    keys: { filters: [] },
    setsAside: false,
    onFatal: (error) => {
      throw error;
    },
  });
  let { index } = store.applied;
  return {
    async write(batch) {
      if (store.stalled) await store.whenWritable();
      let bytes = 0;
      for (const { key, value } of batch) {
        store.put(key, value);
        bytes += key.length + value.length;
      }
      index = logIndex(index + 1);
      store.endEntry({ index, term: term(1), chain: chain(index) }, bytes);
    },
    get: (key) => store.get(key),
    async scan(from, limit) {
      let count = 0;
      if (limit === 0) return count;
      for (const _ of store.scan({ from })) if (++count === limit) break;
      return count;
    },
    statistics: () => store.statistics,
    close: () => store.close(),
  };
}

/**
 * The parts of the packages' APIs that are used here. Their own types are not imported, so that the
 * rest of the repository builds and type-checks without the packages.
 */
interface Leveldb {
  open(): Promise<void>;
  close(): Promise<void>;
  getSync(key: Buffer): Buffer | undefined;
  batch(): { put(key: Buffer, value: Buffer): unknown; write(): Promise<void> };
  iterator(options: { gte: Buffer; limit: number }): {
    nextv(size: number): Promise<readonly (readonly [Buffer, Buffer])[]>;
    close(): Promise<void>;
  };
  getProperty(name: string): string;
}

interface Lmdb {
  close(): Promise<void>;
  get(key: Buffer): Buffer | undefined;
  put(key: Buffer, value: Buffer): Promise<boolean>;
  batch(action: () => void): Promise<boolean>;
  getRange(options: {
    start: Buffer;
    limit?: number;
  }): Iterable<{ readonly key: Buffer; readonly value: Buffer }>;
  getStats(): unknown;
}

const require = createRequire(import.meta.url);
const SCANNED_AT_ONCE = 1_000;

async function openLeveldb(directory: string, sizes: object): Promise<Store> {
  const { ClassicLevel } = require('classic-level') as {
    ClassicLevel: new (location: string, options: object) => Leveldb;
  };
  const options = { keyEncoding: 'buffer', valueEncoding: 'buffer', ...sizes };
  const database = new ClassicLevel(join(directory, 'leveldb'), options);
  await database.open();
  return {
    write(pairs) {
      const batch = database.batch();
      for (const { key, value } of pairs) batch.put(key, value);
      return batch.write();
    },
    get: (key) => database.getSync(key),
    async scan(from, limit) {
      const isLimited = Number.isFinite(limit);
      const iterator = database.iterator({ gte: from, limit: isLimited ? limit : -1 });
      let count = 0;
      for (;;) {
        const found = await iterator.nextv(Math.min(limit, SCANNED_AT_ONCE));
        count += found.length;
        if (found.length === 0 || count === limit) break;
      }
      await iterator.close();
      return count;
    },
    statistics: () => database.getProperty('leveldb.stats'),
    close: () => database.close(),
  };
}

function openLmdb(directory: string): Promise<Store> {
  const { open } = require('lmdb') as { open: (path: string, options: object) => Lmdb };
  const encodings = { keyEncoding: 'binary', encoding: 'binary' };
  const database = open(join(directory, 'lmdb'), { ...encodings, noSync: true, useWritemap: true });
  return Promise.resolve({
    write: (pairs) =>
      database.batch(() => {
        for (const { key, value } of pairs) database.put(key, value).catch(crash);
      }),
    get: (key) => database.get(key),
    async scan(from, limit) {
      let count = 0;
      const range = { start: from, ...(Number.isFinite(limit) && { limit }) };
      for (const _ of database.getRange(range)) count += 1;
      return count;
    },
    statistics: () => database.getStats(),
    close: () => database.close(),
  });
}
