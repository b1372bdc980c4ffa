/** Time and memory of a traversal that reads every edge of a graph with cycles: see `scans.ts`. */
import { KvClient } from '@kvstore/client';
import { putEntries } from './load/put-entries.ts';
import { benchScans } from './scans.ts';

/** With this ratio, a million edges have 10,000 nodes, which is the maximum in a response. */
const EDGES_PER_NODE = 100;

export function benchGraphs(args: readonly string[]): Promise<unknown> {
  return benchScans('graphs', args, { prepare, keepsSmall: true, scans: { traverse } });
}

/** Each size has a graph and an index of its own. */
async function prepare(url: string, edges: number): Promise<void> {
  const nodes = Math.ceil(edges / EDGES_PER_NODE);
  await using kv = new KvClient(url);
  await kv.call('IndexAdd', { name: `of-${edges}`, prefix: `${edges}/`, fields: ['/from'] });
  await putEntries(url, 0, edges, (n) => ({
    key: `${edges}/${n}`,
    value: JSON.stringify({
      from: `n${Math.floor(n / EDGES_PER_NODE)}`,
      to: `n${(n + 1) % nodes}`,
    }),
  }));
}

async function traverse(kv: KvClient, edges: number): Promise<number> {
  const found = await kv.traverse(`of-${edges}`, 'n0', { follow: '/to' });
  if (found.truncated) throw new Error(`the traversal has met its limit: ${found.truncatedBy}`);
  return found.edges;
}
