/** Wall clocks that jump while members run, because a machine slept, was paused, or had its clock set. */
import type { ClusterClient } from '@kvstore/cluster-client';
import type { SequencerNotice } from '@kvstore/sequencer';
import type { NodeId } from '@kvstore/std';
import type { Outcome } from '@kvstore/state-machine';
import { eventually, LocalCluster, realClock } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { get, put } from '../../support/requests.ts';

const HOUR = 3_600_000;
const MINUTE = 60_000;

/** Members whose wall clocks a test sets. */
class Clocks {
  readonly aheadMs = new Map<NodeId, number>();
  readonly notices: SequencerNotice[] = [];
  readonly cluster: LocalCluster;

  constructor(members: number) {
    this.cluster = new LocalCluster({
      members,
      openStores: lastingStores(),
      clockOf: (node) => ({
        monotonicMs: () => realClock.monotonicMs(),
        wallMs: () => realClock.wallMs() + (this.aheadMs.get(node) ?? 0),
      }),
      onNotice: (_node, notice) => {
        if (notice.kind.startsWith('clock')) this.notices.push(notice);
      },
    });
  }

  async start(): Promise<ClusterClient> {
    await this.cluster.startAll();
    const client = this.cluster.client();
    await eventually('ready', () => client.notReadyReason === undefined);
    return client;
  }

  jump(byMs: number, nodes: readonly NodeId[] = this.cluster.nodes): void {
    for (const node of nodes) this.aheadMs.set(node, (this.aheadMs.get(node) ?? 0) + byMs);
  }

  async restart(): Promise<void> {
    for (const node of this.cluster.nodes) await this.cluster.stop(node);
    for (const node of this.cluster.nodes) await this.cluster.start(node);
  }

  async stop(): Promise<void> {
    await this.cluster.stopAll();
    expect(this.cluster.failures).toEqual([]);
  }
}

async function putFor(
  client: ClusterClient,
  key: string,
  ttlMs: number,
): Promise<Extract<Outcome, { kind: 'put' }>> {
  const result = await client.write(put(key, key, { ttlMs }), 5_000);
  if (result.kind === 'failure') throw new Error(`${result.code}: ${result.detail}`);
  if (result.outcome.kind !== 'put') throw new Error(`a put ended as ${result.outcome.kind}`);
  return result.outcome;
}

const kindOf = async (client: ClusterClient, key: string): Promise<string> =>
  (await client.get(get(key), 5_000)).kind;

test.each([1, 3])(
  'with %i members, a key written with a one-hour TTL after a two-hour jump survives a restart',
  async (members) => {
    const clocks = new Clocks(members);
    const client = await clocks.start();
    await putFor(client, 'before', HOUR);
    await putFor(client, 'longer', 3 * HOUR);
    clocks.jump(2 * HOUR);
    const writes = Array.from({ length: 20 }, (_, i) => putFor(client, `after-${i}`, HOUR));
    const presentMs = realClock.wallMs() + 2 * HOUR;
    for (const { expiresAt } of await Promise.all(writes)) {
      expect(expiresAt).toBeGreaterThan(presentMs + HOUR - MINUTE);
    }
    await clocks.restart();
    await eventually('ready', () => client.notReadyReason === undefined);
    await eventually('ended', async () => (await kindOf(client, 'before')) === 'not-found');
    expect(await kindOf(client, 'after-0')).toBe('found');
    expect(await kindOf(client, 'longer')).toBe('found');
    expect(clocks.notices).toEqual([
      { kind: 'clocks-ahead', aheadMs: expect.any(Number), isFollowed: true },
    ]);
    await clocks.stop();
  },
);

// Each case has its own cluster. A leader remembers a wrong clock until that member's next message,
// so two in quick succession would look like a majority.
test.each([
  ["the leader's", 0],
  ["one follower's", 1],
  ["the other follower's", 2],
])('one wrong clock among three has no effect: %s', async (_, place) => {
  const clocks = new Clocks(3);
  const client = await clocks.start();
  await putFor(client, 'before', HOUR);
  const { nodes, leader } = clocks.cluster;
  const leaderFirst = nodes.toSorted((a, b) => Number(b === leader) - Number(a === leader));
  clocks.jump(2 * HOUR, [leaderFirst[place]!]);
  for (const key of ['after', 'later']) {
    const { expiresAt } = await putFor(client, key, HOUR);
    expect(expiresAt).toBeLessThan(realClock.wallMs() + HOUR + MINUTE);
  }
  expect(await kindOf(client, 'before')).toBe('found');
  // Checks notices instead of elections, because a stalling machine causes elections too.
  expect(clocks.notices.filter(({ kind }) => kind === 'clocks-ahead')).toEqual([]);
  await clocks.stop();
});

test('after clocks are set back, a new key still lives for its TTL', async () => {
  const clocks = new Clocks(1);
  const client = await clocks.start();
  const { createdAt } = await putFor(client, 'before', HOUR);
  clocks.jump(-2 * HOUR);
  const { createdAt: later, expiresAt } = await putFor(client, 'after', HOUR);
  expect(later).toBeGreaterThanOrEqual(createdAt);
  expect(expiresAt).toBe(later + HOUR);
  await clocks.restart();
  await eventually('ready', () => client.notReadyReason === undefined);
  expect(await kindOf(client, 'after')).toBe('found');
  expect(clocks.notices).toContainEqual({ kind: 'clocks-behind', behindMs: expect.any(Number) });
  await clocks.stop();
});

test("a leader with a different clock continues from the previous leader's log time", async () => {
  const clocks = new Clocks(3);
  const { cluster } = clocks;
  for (const [place, node] of cluster.nodes.entries()) clocks.jump(place * 10 * MINUTE, [node]);
  const client = await clocks.start();
  const stamps: number[] = [];
  for (let i = 0; i < 4; i++) {
    stamps.push((await putFor(client, `${i}`, HOUR)).createdAt);
    await eventually('one leads', () => cluster.leader !== undefined);
    const leader = cluster.leader!;
    await cluster.stop(leader);
    stamps.push((await putFor(client, `${i} more`, HOUR)).createdAt);
    await cluster.start(leader);
  }
  expect(stamps).toEqual(stamps.toSorted((a, b) => a - b));
  expect(stamps.at(-1)).toBeLessThan(realClock.wallMs() + 20 * MINUTE);
  for (let i = 0; i < 4; i++) expect(await kindOf(client, `${i}`)).toBe('found');
  await clocks.stop();
});
