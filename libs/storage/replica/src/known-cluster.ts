/**
 * The founded cluster to which a replica's data belongs, as its leaders' announcements describe it.
 *
 * Invariant: the data belongs to one founded cluster. It may be used only once that cluster is
 * known, and not while another cluster has this node as a member and the own cluster is silent.
 */
import {
  CLUSTER_FORGOTTEN_MS,
  type CommitAnnouncement,
  type FrameCodec,
  FrameRefusal,
} from '@kvstore/contract';
import type { ReplicaOptions } from './replica-options.ts';

interface KnownClusterOptions extends Pick<
  ReplicaOptions,
  'node' | 'clusterTag' | 'clock' | 'onNotice'
> {
  readonly frames: FrameCodec;
  /** Called when a new storage has adopted its cluster. */
  readonly onAdopted: () => void;
}

export class KnownCluster {
  /** The latest announcement that the replica has acted on. */
  announcement: CommitAnnouncement | undefined;
  readonly #options: KnownClusterOptions;
  #tag: number | undefined;
  #lastAnnouncementAtMs = Number.NEGATIVE_INFINITY;
  #hasForeignData = false;

  constructor(options: KnownClusterOptions) {
    this.#options = options;
    this.#tag = options.clusterTag;
  }

  /** The cluster's short id. Undefined in a new storage, until it accepts its first announcement. */
  get tag(): number | undefined {
    return this.#tag;
  }

  /** Whether the data may be used. */
  get ownsData(): boolean {
    return !this.#hasForeignData && this.#tag !== undefined;
  }

  /**
   * Whether a frame is from this cluster. Other frames are counted as foreign, unless this storage
   * is new and does not know its cluster yet.
   */
  acceptsFrame(clusterTag: number): boolean {
    if (clusterTag === this.#tag) return true;
    if (this.#tag !== undefined) this.#options.frames.recordRefusal(FrameRefusal.foreign);
    return false;
  }

  /** Whether an announcement is from this cluster. A new storage adopts the first one that it accepts. */
  acceptsAnnouncement({ clusterTag, members }: CommitAnnouncement, leader: string): boolean {
    const { node, clock, frames, onNotice, onAdopted } = this.#options;
    if (this.#tag === undefined) {
      // A new storage ignores announcements until one lists it as a member. Accepting an announcement
      // makes the storage fetch the cluster's data, and the cluster may still refuse to admit this
      // node, for example because it lacks the master key.
      if (!members.includes(node)) return false;
      this.#tag = clusterTag;
      onNotice?.({ kind: 'cluster-learned', clusterTag });
      onAdopted();
    }
    const nowMs = clock.monotonicMs();
    if (clusterTag === this.#tag) {
      this.#hasForeignData = false;
      this.#lastAnnouncementAtMs = nowMs;
      return true;
    }
    frames.recordRefusal(FrameRefusal.foreign);
    // If another cluster lists this node as a member, its gateways will send reads here, and must
    // not get this data.
    if (members.includes(node) && nowMs - this.#lastAnnouncementAtMs >= CLUSTER_FORGOTTEN_MS) {
      if (!this.#hasForeignData) onNotice?.({ kind: 'foreign-data', leader });
      this.#hasForeignData = true;
    }
    return false;
  }
}
