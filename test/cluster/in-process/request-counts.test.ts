/**
 * Guards what requests cost three members in delivered frames and in durable appends to the log.
 * Heartbeats and retries only add to a sample, so the smallest one counts, and a busy machine changes
 * nothing but the number of samples. Raise a bound only for a known reason.
 */
import type { ClusterClient } from '@kvstore/cluster-client';
import { eventually, LocalCluster } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { get, put } from '../../support/requests.ts';

const SAMPLES_MAX = 200;
const VALUE = 'v'.repeat(128);

const counted = { frames: 0, appends: 0 };
let cluster: LocalCluster;
let client: ClusterClient;

beforeAll(async () => {
  const open = lastingStores();
  cluster = new LocalCluster({
    members: 3,
    openStores: (node) => {
      const stores = open(node);
      const append = stores.log.append.bind(stores.log);
      stores.log.append = (...args) => {
        counted.appends += 1;
        return append(...args);
      };
      return stores;
    },
    delivery: (_subject, deliver) => {
      counted.frames += 1;
      deliver();
    },
  });
  await cluster.startAll();
  await eventually('a leader', () => cluster.leader !== undefined);
  client = cluster.client(cluster.leader);
  await eventually('ready', () => client.notReadyReason === undefined);
});
afterAll(() => cluster.end());

const requests = {
  put: (key: string) => client.write(put(key, VALUE), 60_000),
  get: (key: string) => client.get(get(key), 60_000),
};

/** Followers keep working after the answer is sent, and that work belongs to the sample. */
async function untilApplied(): Promise<void> {
  const applied = () =>
    cluster.nodes.flatMap((node) => {
      const { replica, sequencer } = cluster.member(node);
      return [replica.statusWithSessions().appliedIndex, sequencer.status().durableIndex];
    });
  await eventually('all have stored and applied it', () => new Set(applied()).size === 1);
}

test.each([
  { kind: 'put', together: 1, frames: 8, appends: 3 },
  { kind: 'put', together: 64, frames: 8, appends: 3 },
  { kind: 'get', together: 1, frames: 8, appends: 0 },
  { kind: 'get', together: 64, frames: 8, appends: 0 },
] as const)(
  '$together × $kind: at most $frames frames and $appends appends',
  async ({ kind, together, frames, appends }) => {
    const least = { frames: Infinity, appends: Infinity };
    for (let n = 0; n < SAMPLES_MAX && (least.frames > frames || least.appends > appends); n++) {
      await untilApplied();
      Object.assign(counted, { frames: 0, appends: 0 });
      const keys = Array.from({ length: together }, (_, at) => `k${at}`);
      const answers = await Promise.all(keys.map((key) => requests[kind](key)));
      expect(answers.filter((answer) => answer.kind === 'failure')).toEqual([]);
      await untilApplied();
      least.frames = Math.min(least.frames, counted.frames);
      least.appends = Math.min(least.appends, counted.appends);
    }
    expect(least.frames).toBeGreaterThan(0);
    expect(least.frames).toBeLessThanOrEqual(frames);
    expect(least.appends).toBeLessThanOrEqual(appends);
  },
);
