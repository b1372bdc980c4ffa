/**
 * Tracks the group's members according to this replica's log, and the durable index of each
 * member's storage as reported through `recordStorageDurable`.
 *
 * Storages matter here because a compacted entry survives only in them. Say that the logs are
 * compacted up to entry 100, which the storages of A and B hold, but not that of C. If an empty D
 * replaced A as a voter, only B would have that data. So the change waits until C or D has it too.
 *   - The cut point is the highest index up to which logs may be compacted. Only a leader publishes
 *     its cut point, and each new leader computes it from scratch.
 *   - The change point is an upper bound for all cut points that any leader has published. Voters
 *     change only once a quorum of the new voters' storages holds everything up to it.
 *
 * "Thesis" is Ongaro's dissertation on Raft.
 *
 * Invariants
 *   1. The newest configuration of the log is in effect, committed or not (thesis 4.1).
 *   2. Messages of a member do not count once its removal is committed here.
 *   3. The cut point never goes down while this replica leads, and is never below the base of its
 *      log. If it is above the base, a majority of the voters' storages holds everything up to it
 *      durably. In a joint configuration, that is true of both the old and the new voters.
 *   4. Voters change only if a majority of their storages holds every cut point that any leader has
 *      published. The cut points of earlier leaders are at most this leader's last index at its
 *      election.
 */
import { logIndex, type LogIndex, type NodeId, JointQuorum } from '@kvstore/std';
import type { ConfigurationLog } from './configuration-log.ts';
import {
  replicasOf,
  votesIn,
  type Configuration,
  type ConfigurationAt,
  type LogBase,
} from './configuration.ts';

/** The parts of a log on which the cut point depends. */
interface LogBounds {
  readonly base: LogBase;
  readonly commitIndex: LogIndex;
}

export class Membership {
  readonly #configurations: ConfigurationLog;
  readonly #durableIndexes = new Map<NodeId, LogIndex>();
  #cachedQuorumConfiguration: Configuration;
  #cachedQuorum: JointQuorum;
  #cutPoint = logIndex(0);
  /** No earlier leader has published a cut point above this. */
  #earlierCutPointsMax = logIndex(0);

  constructor(configurations: ConfigurationLog) {
    this.#configurations = configurations;
    this.#cachedQuorumConfiguration = configurations.latest.configuration;
    this.#cachedQuorum = quorumFor(this.#cachedQuorumConfiguration);
  }

  get latest(): ConfigurationAt {
    return this.#configurations.latest;
  }

  get configuration(): Configuration {
    return this.#configurations.latest.configuration;
  }

  get quorum(): JointQuorum {
    const { configuration } = this;
    if (configuration !== this.#cachedQuorumConfiguration) {
      this.#cachedQuorumConfiguration = configuration;
      this.#cachedQuorum = quorumFor(configuration);
    }
    return this.#cachedQuorum;
  }

  /**
   * Whether `node` may campaign. Current voters may. So may a former voter whose removal or
   * demotion is not known to be committed, because it may be the only node that can finish that
   * change (thesis 4.2.2).
   */
  mayBeVoter(node: NodeId, commitIndex: LogIndex): boolean {
    if (votesIn(this.configuration, node)) return true;
    return this.#configurations
      .since(commitIndex)
      .some(({ configuration }) => votesIn(configuration, node));
  }

  /** Whether the removal of `node` is committed (invariant 2). */
  isRemoved(node: NodeId, commitIndex: LogIndex): boolean {
    const { index, configuration } = this.latest;
    if (configuration.removed.length === 0) return false;
    if (index <= commitIndex) return configuration.removed.includes(node);
    return this.#configurations.at(commitIndex).configuration.removed.includes(node);
  }

  /**
   * Records that the storage of `node` holds everything up to `index` durably. Ignored unless
   * `node` is a member.
   */
  recordStorageDurable(node: NodeId, index: LogIndex): void {
    const members = replicasOf(this.configuration);
    if (!members.includes(node)) return;
    this.#durableIndexes.set(node, index);
    if (this.#durableIndexes.size <= members.length) return;
    for (const known of this.#durableIndexes.keys()) {
      if (!members.includes(known)) this.#durableIndexes.delete(known);
    }
  }

  /** Returns the durable index that the storage of `node` last reported, or 0. */
  storageDurableIndexOf(node: NodeId): LogIndex {
    return this.#durableIndexes.get(node) ?? logIndex(0);
  }

  /**
   * Returns the highest index up to which any log may be compacted. The result is never below the
   * log's base (the index up to which this log is already compacted). After a restart, the base is
   * the only record of earlier cut points.
   */
  cutPoint({ base, commitIndex }: LogBounds): LogIndex {
    const storedIndex = Math.min(commitIndex, this.#indexStoredBy(this.quorum));
    this.#cutPoint = logIndex(Math.max(this.#cutPoint, base.position.index, storedIndex));
    return this.#cutPoint;
  }

  /**
   * Called when this replica becomes leader, with a log that ends at `lastIndex`. The cut point is
   * reset, because a follower's cut point is never published.
   *
   * Members may compact their logs to cut points of earlier leaders, which this replica may not
   * know. A cut point covers only committed entries, and a new leader has every committed entry. So
   * `lastIndex` is an upper bound for all of them.
   */
  beginLeading(lastIndex: LogIndex): void {
    this.#cutPoint = logIndex(0);
    this.#earlierCutPointsMax = lastIndex;
  }

  /**
   * Returns the change point: an upper bound for the cut points of this leader and all earlier
   * ones. Meaningful only on a leader.
   */
  changePoint(log: LogBounds): LogIndex {
    return logIndex(Math.max(this.cutPoint(log), this.#earlierCutPointsMax));
  }

  /** Whether a quorum of storages would hold the change point if `next` were in effect. */
  holdsChangePoint(next: Configuration, log: LogBounds): boolean {
    return this.#indexStoredBy(quorumFor(next)) >= this.changePoint(log);
  }

  /** The highest index that a quorum of the voters' storages holds durably. */
  #indexStoredBy(quorum: JointQuorum): number {
    return quorum.reached((voter) => this.storageDurableIndexOf(voter));
  }
}

function quorumFor({ voters, outgoing }: Configuration): JointQuorum {
  return new JointQuorum(voters, outgoing);
}
