/**
 * Follows a cluster's periodic broadcasts for the backup service: commit announcements and beacons
 * (each storage's progress). They keep `pulls`, which fetches log entries from the members, and
 * `storages` up to date.
 *
 * The option `clusterTag`, or else the first announcement, identifies the cluster. Messages from
 * another cluster of the same name are ignored.
 */
import {
  type BusSubscription,
  decodeBeacon,
  decodeAnnouncement,
  type FrameCodec,
  FrameKind,
  FrameRefusal,
  type Lanes,
  type CommitAnnouncement,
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
  /** The initial nodes. Later, the members are taken from announcements. */
  readonly nodes: readonly NodeId[];
  /**
   * The tag (the numeric cluster id in frames) of the cluster whose backups are already at the
   * destination. If undefined, the first announcement decides.
   */
  readonly clusterTag?: number | undefined;
}

/**
 * `StoragePeers` expects the id of the local storage, but this service has none. This placeholder
 * cannot collide with generated node ids, which end with a number.
 */
const NO_STORAGE = nodeId('backup');
/**
 * An announcement whose commit index is below that of the last accepted announcement counts as a
 * late arrival, and does not replace it. If only such announcements arrive for this long, the
 * cluster was rolled back, and they are accepted.
 */
const REORDER_WINDOW_MS = 5_000;

export class ClusterFeed {
  readonly pulls: ConsensusPulls;
  readonly storages = new StoragePeers(NO_STORAGE);
  readonly #options: ClusterFeedOptions;
  readonly #subscriptions: readonly BusSubscription[];
  #clusterTag: number | undefined;
  #announcement: CommitAnnouncement | undefined;
  #lastAnnouncementAtMs = 0;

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
      lanes.control.subscribe(subjects.announcement, ({ payload }) =>
        this.#onAnnouncement(payload),
      ),
      lanes.control.subscribe(subjects.beacon, ({ payload }) => this.#onBeacon(payload)),
    ];
  }

  /** The tag from the options, or else from the first announcement. Undefined until then. */
  get clusterTag(): number | undefined {
    return this.#clusterTag;
  }

  /** The newest announcement. */
  get announcement(): CommitAnnouncement | undefined {
    return this.#announcement;
  }

  close(): void {
    for (const each of this.#subscriptions) each.unsubscribe();
  }

  #onAnnouncement(payload: Payload): void {
    const announcement = this.#options.frames.receive(
      payload,
      FrameKind.announcement,
      decodeAnnouncement,
    )?.body;
    if (announcement === undefined || !this.#acceptClusterTag(announcement.clusterTag)) return;
    // The announcements of an old and a new leader may arrive out of order.
    const nowMs = this.#options.clock.monotonicMs();
    const isNewer = announcement.commitIndex >= (this.#announcement?.commitIndex ?? 0);
    if (isNewer || nowMs - this.#lastAnnouncementAtMs > REORDER_WINDOW_MS) {
      this.#announcement = announcement;
      this.#lastAnnouncementAtMs = nowMs;
    }
    this.pulls.updateMembers(announcement.members);
  }

  #onBeacon(payload: Payload): void {
    const { frames, clock } = this.#options;
    const received = frames.receive(payload, FrameKind.beacon, decodeBeacon);
    if (received === undefined || this.#clusterTag === undefined) return;
    const { name } = received.frame.sender;
    if (!this.#acceptClusterTag(received.body.clusterTag) || !isNodeId(name)) return;
    frames.recordFeatureLevel(received.body.featureLevel);
    this.storages.recordBeacon(name, received.body, clock.monotonicMs());
  }

  #acceptClusterTag(clusterTag: number): boolean {
    this.#clusterTag ??= clusterTag;
    if (clusterTag === this.#clusterTag) return true;
    this.#options.frames.recordRefusal(FrameRefusal.foreign);
    return false;
  }
}
