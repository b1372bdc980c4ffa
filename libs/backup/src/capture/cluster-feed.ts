/**
 * Follows a cluster's periodic broadcasts for the backup service: marks (the leader's commit index
 * and members) and beacons (each storage's progress). They keep `pulls`, which fetches log entries
 * from the members, and `storages` up to date.
 *
 * The option `clusterTag`, or else the first mark, identifies the cluster. Messages from another
 * cluster of the same name are ignored.
 */
import {
  type BusSubscription,
  decodeBeacon,
  decodeMark,
  type FrameCodec,
  FrameKind,
  FrameRefusal,
  type Lanes,
  type Mark,
  type Payload,
  type Subjects,
} from '@kvstore/contract';
import { ConsensusPulls, StoragePeers } from '@kvstore/replica';
import { type Clock, isNodeId, type NodeId, nodeId } from '@kvstore/std';

export interface ClusterFeedOptions {
  readonly lanes: Lanes;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly clock: Clock;
  /** The initial nodes. Later, the members are taken from marks. */
  readonly nodes: readonly NodeId[];
  /**
   * The tag (the numeric cluster id in frames) of the cluster whose backups are already at the
   * destination. If undefined, the first mark decides.
   */
  readonly clusterTag?: number | undefined;
}

/**
 * `StoragePeers` expects the id of the local storage, but this service has none. This placeholder
 * cannot collide with generated node ids, which end with a number.
 */
const NO_STORAGE = nodeId('backup');
/**
 * A mark whose commit index is below that of the last accepted mark counts as a late arrival, and
 * does not replace it. If only such marks arrive for this long, the cluster was rolled back, and
 * they are accepted.
 */
const REORDER_WINDOW_MS = 5_000;

export class ClusterFeed {
  readonly pulls: ConsensusPulls;
  readonly storages = new StoragePeers(NO_STORAGE);
  readonly #options: ClusterFeedOptions;
  readonly #subscriptions: readonly BusSubscription[];
  #clusterTag: number | undefined;
  #mark: Mark | undefined;
  #lastMarkAtMs = 0;

  constructor(options: ClusterFeedOptions) {
    const { lanes, frames, subjects, nodes, clusterTag } = options;
    this.#options = options;
    this.#clusterTag = clusterTag;
    this.pulls = new ConsensusPulls({
      bus: lanes.data,
      frames,
      subjects,
      nodes,
      clusterTag: () => this.#clusterTag,
    });
    this.#subscriptions = [
      lanes.control.subscribe(subjects.mark, ({ payload }) => this.#onMark(payload)),
      lanes.control.subscribe(subjects.beacon, ({ payload }) => this.#onBeacon(payload)),
    ];
  }

  /** The tag from the options or, failing that, from the first mark. Undefined until it is known. */
  get clusterTag(): number | undefined {
    return this.#clusterTag;
  }

  /** The newest mark. */
  get mark(): Mark | undefined {
    return this.#mark;
  }

  close(): void {
    for (const each of this.#subscriptions) each.unsubscribe();
  }

  #onMark(payload: Payload): void {
    const mark = this.#options.frames.receive(payload, FrameKind.mark, decodeMark)?.body;
    if (mark === undefined || !this.#acceptClusterTag(mark.clusterTag)) return;
    // The marks of an old and a new leader may arrive out of order.
    const nowMs = this.#options.clock.monotonicMs();
    const isNewer = mark.commitIndex >= (this.#mark?.commitIndex ?? 0);
    if (isNewer || nowMs - this.#lastMarkAtMs > REORDER_WINDOW_MS) {
      this.#mark = mark;
      this.#lastMarkAtMs = nowMs;
    }
    this.pulls.updateMembers(mark.members);
  }

  #onBeacon(payload: Payload): void {
    const { frames, clock } = this.#options;
    const received = frames.receive(payload, FrameKind.beacon, decodeBeacon);
    if (received === undefined || this.#clusterTag === undefined) return;
    const { name } = received.frame.sender;
    if (!this.#acceptClusterTag(received.body.clusterTag) || !isNodeId(name)) return;
    this.storages.recordBeacon(name, received.body, clock.monotonicMs());
  }

  #acceptClusterTag(clusterTag: number): boolean {
    this.#clusterTag ??= clusterTag;
    if (clusterTag === this.#clusterTag) return true;
    this.#options.frames.recordRefusal(FrameRefusal.foreign);
    return false;
  }
}
