/**
 * Tracks the other storages of the group by their beacons (periodic status messages), to find those
 * that could send a snapshot.
 */
import { type Beacon, STORAGE_SILENT_MS } from '@kvstore/contract';
import { type LogIndex, type NodeId } from '@kvstore/std';

interface Heard {
  readonly beacon: Beacon;
  readonly atMs: number;
}

export class StoragePeers {
  readonly #own: NodeId;
  readonly #heard = new Map<NodeId, Heard>();

  constructor(own: NodeId) {
    this.#own = own;
  }

  hear(node: NodeId, beacon: Beacon, nowMs: number): void {
    if (node !== this.#own) this.#heard.set(node, { beacon, atMs: nowMs });
  }

  /** Storages that sent a beacon recently, whether they serve or not. */
  heard(nowMs: number): readonly NodeId[] {
    this.#forget(nowMs);
    return [...this.#heard.keys()];
  }

  /** Storages that serve and have applied `minIndex`, the highest durable index first. */
  sources(minIndex: LogIndex, nowMs: number): readonly NodeId[] {
    this.#forget(nowMs);
    return [...this.#heard]
      .filter(([, { beacon }]) => beacon.healthy)
      .filter(([, { beacon }]) => beacon.applied >= minIndex)
      .toSorted(([a, one], [b, two]) => two.beacon.durable - one.beacon.durable || (a < b ? -1 : 1))
      .map(([node]) => node);
  }

  #forget(nowMs: number): void {
    for (const [node, { atMs }] of this.#heard) {
      if (nowMs - atMs > STORAGE_SILENT_MS) this.#heard.delete(node);
    }
  }
}
