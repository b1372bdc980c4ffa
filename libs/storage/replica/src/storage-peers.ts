/**
 * Tracks the other storages of the group by their beacons (periodic status messages), to find those
 * that could send a snapshot.
 */
import { type Beacon, type BeaconSpace, STORAGE_SILENT_MS } from '@kvstore/contract';
import { type LogIndex, type NodeId } from '@kvstore/std';

interface LastBeacon {
  readonly beacon: Beacon;
  readonly atMs: number;
}

export class StoragePeers {
  readonly #self: NodeId;
  readonly #lastBeacons = new Map<NodeId, LastBeacon>();

  constructor(self: NodeId) {
    this.#self = self;
  }

  recordBeacon(node: NodeId, beacon: Beacon, nowMs: number): void {
    if (node !== this.#self) this.#lastBeacons.set(node, { beacon, atMs: nowMs });
  }

  /** Storages that sent a beacon recently, whether they serve or not. */
  activePeers(nowMs: number): readonly NodeId[] {
    this.#dropSilent(nowMs);
    return [...this.#lastBeacons.keys()];
  }

  spaces(nowMs: number): readonly BeaconSpace[] {
    this.#dropSilent(nowMs);
    return [...this.#lastBeacons.values()].flatMap(({ beacon }) => beacon.space ?? []);
  }

  /** Storages that serve and have applied `minIndex`, the highest durable index first. */
  snapshotSources(minIndex: LogIndex, nowMs: number): readonly NodeId[] {
    this.#dropSilent(nowMs);
    return [...this.#lastBeacons]
      .filter(([, { beacon }]) => beacon.healthy)
      .filter(([, { beacon }]) => beacon.applied >= minIndex)
      .toSorted(([a, one], [b, two]) => two.beacon.durable - one.beacon.durable || (a < b ? -1 : 1))
      .map(([node]) => node);
  }

  #dropSilent(nowMs: number): void {
    for (const [node, { atMs }] of this.#lastBeacons) {
      if (nowMs - atMs > STORAGE_SILENT_MS) this.#lastBeacons.delete(node);
    }
  }
}
