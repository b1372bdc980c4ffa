/**
 * Decides whether this replica's data has diverged, by counting the consensus nodes whose next
 * entry does not continue its hash chain. A single node may be wrong itself. If two nodes disagree
 * with the replica, the replica is wrong.
 */
import type { Chain, NodeId } from '@kvstore/std';

const MISMATCHING_NODES_MIN = 2;

export class Accusers {
  readonly #nodes = new Set<NodeId>();
  /**
   * The replica's chain when `#nodes` disagreed with it. The count starts over when the chain has
   * changed.
   */
  #chain: Chain | undefined;

  /**
   * Records that `node` sent an entry that does not continue `chain`. Returns true if the replica's
   * own data is wrong: two nodes have sent such an entry, or the only node has. `nodeCount` is the
   * number of consensus nodes.
   */
  recordMismatch(node: NodeId, chain: Chain, nodeCount: number): boolean {
    if (chain !== this.#chain) this.#nodes.clear();
    this.#chain = chain;
    this.#nodes.add(node);
    return this.#nodes.size >= Math.min(MISMATCHING_NODES_MIN, nodeCount);
  }
}
