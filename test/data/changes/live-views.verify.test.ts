/**
 * Apollo, urql, graphql-ws and graphql-sse through cut connections, leader kills, restarts of the whole cluster and a
 * compaction. One writer records what the store has acknowledged, and the viewers are compared with that.
 */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { HISTORY_AGE_MS_MIN } from '@kvstore/state-machine';
import { Dice, eventually, runSeed } from '@kvstore/testing';
import { preloaded } from '../../faults/preloaded/preloaded.ts';
import { writeSetting } from '../../faults/preloaded/settings.ts';
import { Cluster, eachLayout } from '../../support/cluster.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { LiveViewer, PREFIX, type Transport } from '../../support/workloads/live-viewers.ts';

/** A snapshot has five pages of about 64 KiB. */
const KEYS = 150;
const FIRST_VALUE = 'v'.repeat(2_000);
/** Only this many keys change. The others keep their first value, so that snapshots stay large. */
const CHANGING_KEYS = 30;
const WRITES_PER_STEP = 20;
const WRITE_PAUSE_MS = 20;
const SEED = runSeed();
const WAIT_MS = 120_000;

const viewers: LiveViewer[] = [];
afterEach(() => Promise.all(viewers.splice(0).map((viewer) => viewer.close())));
const directory = directoryForEachTest();

class ViewedKeysWriter {
  readonly kv: KvClient;
  readonly texts = new Map<string, string>();
  readonly changes: string[] = [];
  readonly #dice: Dice;

  constructor(cluster: Cluster, seed: number) {
    this.kv = new KvClient(cluster.http, { timeout: '60s' });
    this.#dice = new Dice(seed);
  }

  async fill(): Promise<void> {
    for (let n = 0; n < KEYS; n++) this.texts.set(`${PREFIX}${n}`, FIRST_VALUE);
    await Promise.all(Array.from(this.texts, ([key, text]) => this.kv.put(key, text)));
  }

  async write(): Promise<void> {
    for (let n = 0; n < WRITES_PER_STEP; n++) {
      const key = `${PREFIX}${this.#dice.below(CHANGING_KEYS)}`;
      const text = `v${this.changes.length}`;
      if (this.#dice.oneIn(3) && this.texts.delete(key)) {
        await this.kv.delete(key);
        this.changes.push(`-${key}`);
      } else {
        await this.kv.put(key, text);
        this.texts.set(key, text);
        this.changes.push(`${key}=${text}`);
      }
      await sleep(WRITE_PAUSE_MS);
    }
  }

  /** Returns the revision of the store. */
  async untilSeenBy(some: readonly LiveViewer[]): Promise<number> {
    const [key, text] = [`${PREFIX}mark`, `v${this.changes.length}`];
    const { revision } = await this.kv.put(key, text);
    this.texts.set(key, text);
    this.changes.push(`${key}=${text}`);
    for (const viewer of some) {
      const { name, errors } = viewer;
      await eventually(
        `${name} has caught up`,
        () => errors.length > 0 || viewer.texts.get(key) === text,
        WAIT_MS,
      );
      expect([name, errors, viewer.texts]).toEqual([name, [], this.texts]);
    }
    return revision;
  }
}

async function killLeader(cluster: Cluster, dice: Dice): Promise<void> {
  const leader = await cluster.leader();
  await sleep(dice.below(WRITES_PER_STEP * WRITE_PAUSE_MS));
  await cluster.kill(leader);
  await cluster.startAgain(leader);
  await cluster.untilReady();
}

async function restartAll(cluster: Cluster, dice: Dice): Promise<void> {
  const names = cluster.processesOf('consensus', 'storage', 'gateway', 'nats');
  await cluster.kill(...dice.shuffled(names));
  for (const name of dice.shuffled(names)) await cluster.startAgain(name);
  await cluster.untilReady();
}

/** One gateway is back long before the quorum. Meanwhile the clocks advance, because recent history cannot be compacted. */
async function longOutage(cluster: Cluster): Promise<void> {
  const names = cluster.processesOf('consensus', 'storage', 'gateway');
  const first = cluster.processWith('gateway-1');
  await cluster.kill(...names);
  writeSetting(directory.path, 'clock', 2 * HISTORY_AGE_MS_MIN);
  await cluster.startAgain(first);
  const isWaiting = async () =>
    (await cluster.metric(first, 'kvstore_gateway_watches', 'graphql')) > 0;
  await eventually('a viewer has subscribed', isWaiting, WAIT_MS);
  // This takes longer than the viewer's first attempt to read.
  const read = await fetch(`${cluster.http[0]}/api/v1/keys/k?timeout=6s`);
  expect(read.status).toBeGreaterThanOrEqual(503);
  await cluster.startAgain(...names.filter((name) => name !== first));
  await cluster.untilReady();
}

test.each(eachLayout({ inCi: 'nodes' }))(
  `%s, SEED=${SEED}: every view ends equal to the store, and resuming delivers each change once`,
  async (layout) => {
    const dice = new Dice(SEED);
    const cluster = await Cluster.start({
      dataDir: join(directory.path, 'data'),
      layout,
      args: ['--no-restart'],
      env: preloaded(directory.path, 'clock'),
    });
    const writer = new ViewedKeysWriter(cluster, dice.below(2 ** 30));
    await writer.fill();
    let turn = dice.below(cluster.http.length);
    const start = (...transports: Transport[]) =>
      LiveViewer.startAll(transports, () => cluster.http[turn++ % cluster.http.length]!);
    const resuming = await start('ws', 'sse');
    const plain = await start('plain');
    const absent = await start('ws', 'sse');
    viewers.push(...resuming, ...plain, ...absent);
    await eventually(
      'all have a snapshot',
      () => viewers.every((each) => each.snapshotsCompleted === 1),
      WAIT_MS,
    );

    for (const fault of dice.shuffled([killLeader, killLeader, restartAll, undefined, undefined])) {
      for (const { detour } of viewers) detour.cutAfterBytes = dice.below(2_000);
      await Promise.all([writer.write(), fault?.(cluster, dice)]);
      await writer.untilSeenBy(dice.oneIn(2) ? viewers : []);
    }

    for (const { detour } of absent) detour.close();
    await writer.write();
    const revision = await writer.untilSeenBy(resuming);
    await longOutage(cluster);
    await eventually(
      'history is compacted',
      async () => (await writer.kv.call('Compact', { revision })).oldest === revision,
      WAIT_MS,
    );
    for (const { detour } of absent) {
      // The cut comes after the first page of the new snapshot, and before the last.
      detour.cutAfterBytes = 100_000 + dice.below(100_000);
      detour.isOpen = true;
    }
    await writer.write();
    await writer.untilSeenBy(viewers);

    const stored = await Array.fromAsync(
      writer.kv.list(PREFIX),
      ({ key, value }) => [key, value] as const,
    );
    expect(new Map(stored)).toEqual(writer.texts);
    for (const { name, changes, snapshotsBegun } of resuming) {
      expect([name, snapshotsBegun, changes]).toEqual([name, 1, writer.changes]);
    }
    for (const { name, snapshotsCompleted } of absent) {
      expect([name, snapshotsCompleted]).toEqual([name, 2]);
    }
    // Not every viewer must have started three snapshots, because `fetch` may discard the pages
    // that it has buffered when the connection breaks.
    expect(absent.map(({ snapshotsBegun }) => snapshotsBegun)).toContain(3);
    for (const { snapshotsCompleted } of plain) expect(snapshotsCompleted).toBeGreaterThan(1);
  },
);
