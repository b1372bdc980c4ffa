/** Traversals compared with a plain search in memory, while the graph changes; and their bounds. */
import 'reflect-metadata';
import { type GraphNode, type KvClient } from '@kvstore/client';
import { amount, forSeeds, longTest } from '@kvstore/testing';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';

interface Edge {
  readonly from: string;
  readonly to: string;
  readonly pad?: string;
}

const gateway = gatewayForAllTests();
const query = gateway.client.query.bind(gateway.client);
const follow = '/to';
let kv: KvClient;

beforeAll(() => {
  kv = gateway.connect({ retry: false });
});
afterEach(() => void (gateway.client.query = query));

async function storeGraph(edges: ReadonlyMap<string, Edge>): Promise<void> {
  gateway.client.clear();
  await kv.call('IndexAdd', { name: 'out', prefix: 'e/', fields: ['/from'] });
  await Promise.all([...edges].map(([key, edge]) => kv.put(key, edge)));
}

/** Runs `step` before each query but the first. */
function betweenQueries(step: () => Promise<unknown>): void {
  let isFirst = true;
  gateway.client.query = async (...asked) => {
    if (!isFirst) await step();
    isFirst = false;
    return query(...asked);
  };
}

/** All nodes that are reachable from `start`, without limits. */
function reachable(
  edges: ReadonlyMap<string, Edge>,
  start: readonly string[],
): readonly GraphNode[] {
  const sorted = [...edges].sort(([a], [b]) => (a < b ? -1 : 1));
  const nodes = new Map<string, GraphNode>(start.map((id) => [id, { id, depth: 0 }]));
  for (const { id: parent, depth } of nodes.values()) {
    for (const [edge, { from, to: id }] of sorted) {
      if (from === parent && !nodes.has(id)) nodes.set(id, { id, depth: depth + 1, parent, edge });
    }
  }
  return [...nodes.values()];
}

test('a traversal equals a search of the graph at its revision, whatever is written meanwhile', async () => {
  const endings = new Set<unknown>();
  await forSeeds(amount(15, 150), async (dice) => {
    const size = dice.pick([3, 20, 80]);
    const node = (): string => `"ü${dice.below(size)}`;
    // Large edges make a node have several pages.
    const edge = (): Edge => ({
      from: node(),
      to: node(),
      pad: 'x'.repeat(dice.oneIn(9) ? 20_000 : 0),
    });
    const edges = new Map(dice.list(3 * size, edge).map((each, n) => [`e/${n}`, each]));
    await storeGraph(edges);
    const start = [node(), ...dice.list(2, node)];
    const [depth, limit] = [1 + dice.below(5), dice.pick([3, 15, 10_000])];
    const change = () => {
      const key = `e/${dice.below(3 * size)}`;
      return dice.oneIn(2) ? kv.delete(key) : kv.put(key, edge());
    };
    betweenQueries(change);
    const found = await kv.traverse('out', start, { follow, depth, limit });
    gateway.client.query = query;
    const all = reachable(edges, start);
    const nodes = all.filter((each) => each.depth <= depth).slice(0, limit);
    const next = all[nodes.length];
    const truncatedBy = next && (next.depth > depth ? 'depth' : 'limit');
    expect(found).toMatchObject({ nodes, truncatedBy, truncated: next !== undefined });
    const { revision } = found;
    if (revision > 0)
      expect(await kv.traverse('out', start, { follow, depth, limit, revision })).toEqual(found);
    endings.add(truncatedBy);
  });
  expect(endings).toEqual(new Set([undefined, 'depth', 'limit']));
});

const star = (count: number, name = (n: number) => `n${n}`) =>
  new Map(
    Array.from({ length: count }, (_, n) => [
      `e/${name(n).repeat(4)}`,
      { from: 'hub', to: name(n) },
    ]),
  );

longTest()('an answer ends at 10,000 nodes, and at 3.5 MiB', async () => {
  await storeGraph(star(10_000));
  const many = await kv.traverse('out', 'hub', { follow });
  expect([many.nodes.length, many.truncatedBy]).toEqual([10_000, 'limit']);
  await storeGraph(star(3_000, (n) => String(n).padStart(250, '0')));
  const long = await kv.traverse('out', 'hub', { follow });
  expect([long.nodes.length > 2_500, long.truncatedBy]).toEqual([true, 'size']);
});

test('a traversal returns a partial result shortly before its timeout', async () => {
  await storeGraph(star(3));
  const { now } = performance;
  betweenQueries(async () => (performance.now = () => now.call(performance) + 41_000));
  try {
    const found = await kv.traverse('out', 'hub', { follow });
    expect(found).toMatchObject({ edges: 3, truncatedBy: 'time' });
  } finally {
    performance.now = now;
  }
});
