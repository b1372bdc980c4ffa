/** Reads of the consistency `lease`, by gateways in the processes of the members. */
import type { ClusterClient } from '@kvstore/cluster-client';
import type { NodeId } from '@kvstore/std';
import { eventually, LocalCluster } from '@kvstore/testing';
import { lastingStores } from '../../support/clusters/lasting-stores.ts';
import { get, put } from '../../support/requests.ts';

describe('a read by the lease of a leader', () => {
  const cluster = new LocalCluster({ members: 3, openStores: lastingStores() });
  const clients = new Map<NodeId, ClusterClient>();

  beforeAll(async () => {
    await cluster.startAll();
    for (const node of cluster.nodes) clients.set(node, cluster.client(node, true));
    for (const client of clients.values()) {
      await eventually('ready', () => client.notReadyReason === undefined);
    }
  });

  afterAll(() => cluster.end());

  /** Writes a new value by one gateway, and reads it by another. */
  async function writeAndRead(writer: NodeId, reader: NodeId, value: string): Promise<void> {
    const written = await clients.get(writer)!.write(put('key', value), 5_000);
    expect(written.kind).toBe('decided');
    const request = get('key', { consistency: { kind: 'lease' } });
    const answer = await clients.get(reader)!.get(request, 5_000);
    expect(answer.kind === 'found' && new TextDecoder().decode(answer.entry.value)).toBe(value);
  }

  /** How often the members were asked for an index. */
  const asked = (): number =>
    cluster.nodes
      .map((node) => cluster.member(node).sequencer.counters.readIndexRequests)
      .reduce((sum, each) => sum + each, 0);

  test('shows what was acknowledged just before, and does not ask the leader', async () => {
    let times = 0;
    await eventually('the lease is valid', async () => {
      const leader = cluster.leader;
      if (leader === undefined) return false;
      const writer = cluster.nodes[times % cluster.nodes.length]!;
      const before = asked();
      await writeAndRead(writer, leader, `value-${times++}`);
      // On a busy machine the lease may have expired, and then the leader is asked.
      return times > 30 && asked() === before;
    });
  });

  test('of another node asks the leader, and shows the same', async () => {
    let times = 0;
    await eventually('the leader is asked', async () => {
      const { leader } = cluster;
      const other = cluster.nodes.find((node) => node !== leader)!;
      const before = asked();
      await writeAndRead(other, other, `other-${times++}`);
      return times > 10 && asked() > before;
    });
  });
});
