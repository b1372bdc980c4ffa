/**
 * The sequencer's view of the group's members. Tracks two configurations from the Raft core: the
 * one in force (the newest in the log), and the newest one known to be committed.
 */
import { isJoint, replicasOf, type Configuration, type ConfigurationAt } from '@kvstore/raft';
import { JointQuorum, type LogIndex, type NodeId } from '@kvstore/std';

const UNKNOWN = Number.NEGATIVE_INFINITY;

export class Members {
  #inForce: ConfigurationAt;
  #committed: ConfigurationAt | undefined;
  #all: readonly NodeId[];
  #quorum: JointQuorum;

  constructor(inForce: ConfigurationAt) {
    this.#inForce = inForce;
    this.#all = replicasOf(inForce.configuration);
    this.#quorum = quorumOf(inForce.configuration);
  }

  /**
   * Called when a new configuration takes effect or the commit index advances. `inForce` is
   * undefined if the configuration has not changed.
   */
  update(inForce: ConfigurationAt | undefined, commitIndex: LogIndex): void {
    if (inForce !== undefined) {
      this.#inForce = inForce;
      this.#all = replicasOf(inForce.configuration);
      this.#quorum = quorumOf(inForce.configuration);
    }
    // A commit index of 0 means that no leader has announced it yet.
    if (commitIndex > 0 && this.#inForce.index <= commitIndex) this.#committed = this.#inForce;
  }

  get inForce(): Configuration {
    return this.#inForce.configuration;
  }

  /** Undefined until a leader has announced the commit index. */
  get committed(): ConfigurationAt | undefined {
    return this.#committed;
  }

  /** The configuration in force, if it is committed and not joint. */
  get settled(): ConfigurationAt | undefined {
    const isSettled = this.#committed === this.#inForce && !isJoint(this.#inForce.configuration);
    return isSettled ? this.#inForce : undefined;
  }

  /** Every replica that is sent the log. */
  get all(): readonly NodeId[] {
    return this.#all;
  }

  /** Whether another voter exists. A single voter cannot hand leadership over. */
  hasOtherVoters(self: NodeId): boolean {
    const { voters, outgoing } = this.inForce;
    return voters.some((node) => node !== self) || outgoing.some((node) => node !== self);
  }

  /**
   * The highest value that a majority of the voters has reached; while a configuration is joint, both majorities.
   * Undefined when too few voters have a value.
   */
  reachedByMajority(valueOf: (voter: NodeId) => number | undefined): number | undefined {
    if (this.#quorum.voters.length === 0) return undefined;
    const reached = this.#quorum.reached((voter) => valueOf(voter) ?? UNKNOWN);
    return reached === UNKNOWN ? undefined : reached;
  }

  /** Whether the voters that satisfy `isCounted` are too few for a majority. False if there are no voters. */
  lacksMajority(isCounted: (voter: NodeId) => boolean): boolean {
    return this.reachedByMajority((voter) => (isCounted(voter) ? 1 : 0)) === 0;
  }
}

function quorumOf({ voters, outgoing }: Configuration): JointQuorum {
  return new JointQuorum(voters, outgoing);
}
