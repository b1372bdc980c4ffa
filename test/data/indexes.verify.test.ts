/**
 * Indexes are built under random writes while processes are killed. Then each replica, as the only
 * one that runs, must give for each index what a scan gives, at every revision since the index
 * became ready.
 */
import { KvClient, KvError } from '@kvstore/client';
import { Dice, eventually, runSeed } from '@kvstore/testing';
import { Cluster, eachLayout } from '../support/cluster.ts';
import { putMany } from '../support/workloads/many-keys.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

/**
 * Filler keys have no index row. They lie among the writers' keys, and make a build take a few
 * hundred steps.
 */
const FILLERS = 40_000;
const INDEXES = {
  mail: { fields: ['/mail'], unique: false },
  badge: { fields: ['/badge'], unique: true },
} as const;
type Name = keyof typeof INDEXES;
const NAMES = Object.keys(INDEXES) as Name[];
const WRITES_BETWEEN_KILLS = 30;
/** A write may fail because of a kill, an expired lease, or a badge that is already taken. */
const EXPECTED = new Set([
  'COMMIT_UNKNOWN',
  'UNAVAILABLE',
  'DEADLINE_EXCEEDED',
  'NO_LEADER',
  'OVERLOADED',
  'LEASE_NOT_FOUND',
  'CONDITION_FAILED',
  'UNIQUE_VIOLATION',
]);

const directory = directoryForEachTest();

test.each(eachLayout({ inCi: 'nodes' }))(
  '%s: on every replica an index equals a scan at every revision, after the leader and each storage were killed',
  async (layout) => {
    const seed = runSeed();
    const env = { KVSTORE_MEMTABLE_SIZE: '1MB' };
    const args = ['--no-restart'];
    const cluster = await Cluster.start({ dataDir: directory.path, layout, args, env });
    await using kv = new KvClient(cluster.http, { timeout: '60s' });
    await putMany(cluster.http[0] ?? '', 'u/3/', FILLERS, () => '{}');
    const stateOf = async (name: Name) => (await kv.call('IndexGet', { name })).index;
    const writer = new IndexedKeysWriter(kv, new Dice(seed));
    const storages = cluster.processesOf('storage');
    const killWhileWriting = async (name: string): Promise<void> => {
      await Promise.all([writer.write(WRITES_BETWEEN_KILLS), cluster.kill(name)]);
      await Promise.all([writer.write(WRITES_BETWEEN_KILLS), cluster.startAgain(name)]);
      await cluster.untilReady();
    };

    await writer.write(WRITES_BETWEEN_KILLS);
    const leader = await cluster.leader();
    const adding = NAMES.map((name) =>
      kv.call('IndexAdd', { name, prefix: 'u/', ...INDEXES[name] }),
    );
    await eventually('a build has begun', async () => {
      const { indexes = [] } = await kv.call('IndexList', {});
      return indexes.length > 0;
    });
    await killWhileWriting(leader);
    await Promise.all(adding);
    const readyAt = new Map<Name, number>();
    for (const name of NAMES) {
      while ((await stateOf(name))?.state === 'building') await writer.write(1);
      const index = await stateOf(name);
      expect(index).toMatchObject({ state: 'ready' });
      readyAt.set(name, index?.ready_revision ?? 0);
    }
    for (const storage of storages) await killWhileWriting(storage);
    const { revision: last } = await kv.put('end', '');

    for (const storage of storages) {
      await cluster.untilEqual();
      const others = storages.filter((each) => each !== storage);
      await cluster.kill(...others);
      await using alone = new KvClient(cluster.http, { timeout: '60s' });
      let rows = 0;
      for (const [name, first] of readyAt) {
        for (let revision = first; revision <= last; revision++) {
          const { found, scanned } = await readBoth(alone, name, revision);
          expect({ seed, storage, name, revision, rows: found }).toEqual({
            seed,
            storage,
            name,
            revision,
            rows: scanned,
          });
          rows += found.length;
        }
      }
      expect(rows).toBeGreaterThan(100);
      await cluster.startAgain(...others);
      await cluster.untilReady();
    }
  },
  600_000,
);

/** Each row is `field key mod_revision`. */
async function readBoth(kv: KvClient, name: Name, revision: number) {
  const read = { revision, limit: 1_000, consistency: 'eventual' } as const;
  const [index, scan] = await Promise.all([
    kv.call('IndexQuery', { name, ...read }),
    kv.call('List', { prefix: 'u/', delimiter: '/', ...read }),
  ]);
  const rowsOf = ({ entries = [] }: typeof scan): string[] =>
    entries.flatMap(({ key, value = '', mod_revision: modified }) => {
      const field = (JSON.parse(value) as Partial<Record<Name, string>>)[name];
      return field === undefined ? [] : [`${field} ${key} ${modified}`];
    });
  expect([index.next_cursor, scan.next_cursor]).toEqual([undefined, undefined]);
  return { found: rowsOf(index), scanned: rowsOf(scan).toSorted() };
}

class IndexedKeysWriter {
  readonly #kv: KvClient;
  readonly #dice: Dice;
  #lease = 0;
  #badges = 0;

  constructor(kv: KvClient, dice: Dice) {
    this.#kv = kv;
    this.#dice = dice;
  }

  async write(count: number): Promise<void> {
    for (let n = 0; n < count; n++) {
      await this.#one().catch((error: unknown) => {
        if (!KvError.is(error) || !EXPECTED.has(error.code)) throw error;
      });
    }
  }

  async #one(): Promise<unknown> {
    const [kv, dice] = [this.#kv, this.#dice];
    const key = (): string => `u/${dice.below(70)}`;
    const value = () => ({
      ...(!dice.oneIn(5) && { mail: `m${dice.below(10)}` }),
      ...(dice.oneIn(2) && { badge: `b${++this.#badges}` }),
    });
    switch (dice.below(12)) {
      case 0:
        return kv.delete(key());
      case 1:
        return kv.deleteRange({ prefix: `u/${dice.pick([1, 2, 5, 6])}` });
      case 2:
        return kv.put(key(), value(), { ttl: '1s' });
      case 3: {
        const [from, to] = dice.oneIn(2) ? ['u/a', 'u/b'] : ['u/b', 'u/a'];
        return kv.atomic().delete(from).put(to, value()).put(key(), value()).commit();
      }
      case 4:
        this.#lease = (await kv.call('LeaseGrant', { ttl_seconds: dice.pick([2, 60]) })).lease ?? 0;
        return kv.put(key(), value(), { lease: this.#lease });
      case 5:
        return this.#lease > 0 && kv.call('LeaseRevoke', { lease: this.#lease });
      default:
        return kv.put(key(), value());
    }
  }
}
