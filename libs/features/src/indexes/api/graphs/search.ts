/**
 * Breadth-first search over edges that are read a page at a time. It does not depend on the store.
 *
 * Invariants
 *   1. Each node is listed once, with a shortest path. The order is by depth, then by parent, then by edge, however the
 *      edges are paged.
 *   2. The result is a prefix of the complete result. `truncatedBy` is unset only if nothing is
 *      missing.
 *   3. Memory holds the result and one page for each of `concurrentReads` nodes. Each edge is read at most once.
 */

export interface NodeName {
  /** Used to recognise a visited node. Equal for all its spellings, such as 1 and 1.0. */
  readonly identity: string;
  /** The spelling that appears in the result. */
  readonly id: () => string;
}

export interface EdgePage {
  readonly edges: Iterable<NodeName & { readonly key: () => string }>;
  /** Reads the next page. Undefined on the last page. */
  readonly next: (() => Promise<EdgePage | 'timed-out'>) | undefined;
}

export interface SearchLimits {
  readonly depth: number;
  readonly nodes: number;
  /** The total size of the nodes in the answer. */
  readonly bytes: number;
  /** The number of nodes whose first pages are read concurrently. */
  readonly concurrentReads: number;
}

export interface FoundNode {
  readonly id: string;
  readonly depth: number;
  readonly parent?: string;
  /** The key of the edge from the parent. */
  readonly edge?: string;
}

export interface SearchResult {
  readonly nodes: readonly FoundNode[];
  readonly truncatedBy: 'depth' | 'limit' | 'size' | 'time' | undefined;
}

/** The size of a node in the answer, without its strings. */
const NODE_BYTES = 48;

/**
 * Finds the nodes reachable from `start`. The caller ensures that the start nodes alone are within
 * the limits. `edgesOf` returns 'timed-out' when the time is up. `onNode` gets the size of each
 * node found.
 */
export async function search(
  start: readonly NodeName[],
  edgesOf: (id: string) => Promise<EdgePage | 'timed-out'>,
  limits: SearchLimits,
  onNode?: (bytes: number) => void,
): Promise<SearchResult> {
  const nodes: FoundNode[] = [];
  const seen = new Set<string>();
  for (const { identity, id } of start) {
    if (!seen.has(identity)) nodes.push({ id: id(), depth: 0 });
    seen.add(identity);
  }
  let bytes = nodes.reduce((sum, node) => sum + sizeOf(node), 0);
  // `nodes` is also the queue of the search: the edges of its first `expanded` nodes have been
  // read. Nodes at the maximum depth are expanded too, only to detect whether the result is
  // truncated.
  let expanded = 0;
  while (expanded < nodes.length) {
    const parents = nodes.slice(expanded, expanded + limits.concurrentReads);
    const firstPages = await Promise.all(parents.map(({ id }) => edgesOf(id)));
    expanded += parents.length;
    for (const [at, parent] of parents.entries()) {
      for (let page = firstPages[at]; page !== undefined; page = await page.next?.()) {
        if (page === 'timed-out') return { nodes, truncatedBy: 'time' };
        for (const { identity, id, key } of page.edges) {
          if (seen.has(identity)) continue;
          if (parent.depth === limits.depth) return { nodes, truncatedBy: 'depth' };
          if (nodes.length === limits.nodes) return { nodes, truncatedBy: 'limit' };
          const node = { id: id(), depth: parent.depth + 1, parent: parent.id, edge: key() };
          bytes += sizeOf(node);
          if (bytes > limits.bytes) return { nodes, truncatedBy: 'size' };
          seen.add(identity);
          nodes.push(node);
          onNode?.(sizeOf(node));
        }
      }
    }
  }
  return { nodes, truncatedBy: undefined };
}

function sizeOf({ id, parent = '', edge = '' }: FoundNode): number {
  return NODE_BYTES + Buffer.byteLength(id + parent + edge);
}
