/**
 * Decides which cluster a gateway follows when it receives commit announcements from several
 * clusters with the same name. That happens when a cluster's first node loses its disk and
 * bootstraps a new cluster, and after a recovery or a restore into a new cluster.
 *
 * A rival is a larger cluster from which the followed one may have split off. For example, the
 * gateway follows a cluster of only node-1, and then hears one of node-1, node-2 and node-3.
 *
 * Invariants
 *   1. A gateway with local data follows only the cluster of that data.
 *   2. A gateway without local data leaves its cluster only after the cluster has gone silent.
 *   3. While a gateway without local data gets announcements from a rival, it serves nothing. The
 *      gateway does not switch while both clusters send announcements, because both may hold
 *      acknowledged writes.
 */
import { CLUSTER_FORGOTTEN_MS, type CommitAnnouncement } from '@kvstore/contract';
import type { Clock, NodeId } from '@kvstore/std';

export interface ClusterChoiceOptions {
  /**
   * Returns the tag (the numeric id) of the cluster to which this process's data belongs. Absent,
   * or returns undefined, if there is no data yet.
   */
  readonly diskTag?: (() => number | undefined) | undefined;
  /**
   * For this long after startup, a gateway without local data ignores announcements of single-node
   * clusters. If a larger cluster is running too, the gateway then discovers that cluster first.
   */
  readonly listenMs?: number | undefined;
  /**
   * Called on an announcement of another cluster with the same name: always if there is local data,
   * and otherwise only while both clusters send announcements. `detail` describes the conflict for
   * the user, and calls a cluster a "store".
   */
  readonly onOtherStore?: ((detail: string) => void) | undefined;
}

/**
 * The verdict on an announcement:
 *   - `followed`: the announcement is from the followed cluster.
 *   - `changed`: the gateway has switched to the announcement's cluster.
 *   - `foreign`: the announcement is from another cluster.
 *   - `too-early`: the announcement is from a single node, and `listenMs` has not passed yet.
 */
export type AnnouncementVerdict = 'followed' | 'changed' | 'foreign' | 'too-early';

interface SeenCluster {
  readonly tag: number;
  readonly members: readonly NodeId[];
  readonly heardAtMs: number;
}

/**
 * How long the followed cluster must be silent before the gateway switches to a rival: several
 * times the longest pause between two announcements of a leader. The longer `CLUSTER_FORGOTTEN_MS`
 * applies before it switches to any other cluster, and before it disregards a silent rival.
 */
export const CLUSTER_SILENT_MS = 5_000;

export class ClusterChoice {
  readonly #options: ClusterChoiceOptions;
  readonly #clock: Clock;
  #ignoresSingleNodesUntilMs = Number.NEGATIVE_INFINITY;
  #followed: SeenCluster | undefined;
  /**
   * A larger cluster that the followed one may have split from. While it sends announcements,
   * nothing is served (invariant 3).
   */
  #rival: SeenCluster | undefined;
  #lastForeignAnnouncementAtMs = Number.NEGATIVE_INFINITY;

  constructor(options: ClusterChoiceOptions, clock: Clock) {
    this.#options = options;
    this.#clock = clock;
  }

  start(): void {
    this.#ignoresSingleNodesUntilMs = this.#clock.monotonicMs() + (this.#options.listenMs ?? 0);
  }

  /** The tag of the followed cluster. Undefined until an announcement has been accepted. */
  get tag(): number | undefined {
    return this.#followed?.tag;
  }

  /** Why nothing is served now, with the remedy. Undefined while there is no doubt about the cluster. */
  get conflict(): string | undefined {
    const rival = this.#rival;
    const followed = this.#followed;
    if (rival === undefined || followed === undefined) return undefined;
    if (this.#clock.monotonicMs() - rival.heardAtMs >= CLUSTER_FORGOTTEN_MS) return undefined;
    return (
      `two stores with one name are running, on ${followed.members.join(', ')} and on ` +
      `${rival.members.join(', ')}; stop the one that was started by mistake, and keep the data of both`
    );
  }

  /**
   * Whether data of the cluster with this tag may be served. A gateway without local data accepts
   * any cluster until it follows one.
   */
  acceptsCluster(tag: number): boolean {
    const requiredTag = this.#options.diskTag?.() ?? this.tag;
    return requiredTag === undefined || tag === requiredTag;
  }

  receiveAnnouncement({
    clusterTag: tag,
    members,
  }: Pick<CommitAnnouncement, 'clusterTag' | 'members'>): AnnouncementVerdict {
    const sender = { tag, members, heardAtMs: this.#clock.monotonicMs() };
    const diskTag = this.#options.diskTag?.();
    if (diskTag === undefined) return this.#chooseWithoutLocalData(sender);
    this.#rival = undefined;
    if (tag === diskTag) return this.#follow(sender);
    this.#options.onOtherStore?.(
      `the store on ${members.join(', ')} is not the one whose data this node holds`,
    );
    return 'foreign';
  }

  #chooseWithoutLocalData(sender: SeenCluster): AnnouncementVerdict {
    const followed = this.#followed;
    if (followed === undefined) {
      const isEarly =
        sender.members.length === 1 && sender.heardAtMs < this.#ignoresSingleNodesUntilMs;
      return isEarly ? 'too-early' : this.#follow(sender);
    }
    if (sender.tag === followed.tag) return this.#follow(sender);
    const isRival = mayHaveSplitFrom(followed, sender);
    const followedSilentMs = sender.heardAtMs - followed.heardAtMs;
    // Switch to the announcement's cluster once the followed one is silent. If the announcement's
    // cluster is no rival, it may have been started by mistake, so the silence must last for the
    // longer `CLUSTER_FORGOTTEN_MS`.
    if (followedSilentMs >= (isRival ? CLUSTER_SILENT_MS : CLUSTER_FORGOTTEN_MS))
      return this.#follow(sender);
    if (isRival) this.#rival = sender;
    this.#reportIfBothRun(followed, sender);
    return 'foreign';
  }

  /**
   * Two clusters are running if their announcements alternate: foreign, followed, foreign. If only
   * foreign announcements arrive, a recovered cluster may have replaced the old one, and that is
   * not a fault.
   */
  #reportIfBothRun(followed: SeenCluster, sender: SeenCluster): void {
    const hadRecentForeignAnnouncement =
      sender.heardAtMs - this.#lastForeignAnnouncementAtMs < CLUSTER_SILENT_MS;
    if (hadRecentForeignAnnouncement && followed.heardAtMs >= this.#lastForeignAnnouncementAtMs) {
      this.#options.onOtherStore?.(
        `one store runs on ${followed.members.join(', ')}, and another on ${sender.members.join(', ')}`,
      );
    }
    this.#lastForeignAnnouncementAtMs = sender.heardAtMs;
  }

  #follow(sender: SeenCluster): AnnouncementVerdict {
    const isChange = this.#followed !== undefined && this.#followed.tag !== sender.tag;
    this.#followed = sender;
    if (!isChange) return 'followed';
    this.#rival = undefined;
    return 'changed';
  }
}

/**
 * Whether `part` may have split off from `whole`: it is smaller, and either all its nodes are
 * members of `whole`, or it is a single node, which `whole` may have removed.
 */
function mayHaveSplitFrom(part: SeenCluster, whole: SeenCluster): boolean {
  if (part.members.length >= whole.members.length) return false;
  return part.members.length === 1 || part.members.every((node) => whole.members.includes(node));
}
