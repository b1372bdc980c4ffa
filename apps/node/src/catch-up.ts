/**
 * Whether this node has caught up since it started: its log and its storage have what the leader
 * had a moment ago. A rolling restart must wait for this, because stopping the next node too early
 * stalls writes. A ready gateway is no proof, because it can use the storages of other nodes.
 *
 * Invariant: once the node has caught up, it is never checked again. A node that lags under load
 * must not be taken out of service.
 */
import type { NodeStatus } from '@kvstore/cluster-client';
import type { Clock, NodeId } from '@kvstore/std';

/**
 * The status request waits this long for a member that is down. The wait must be shorter than a
 * health probe's timeout, which is a second or two.
 */
const STATUS_TIMEOUT_MS = 750;
/**
 * Under load a follower always trails the leader. So the node only has to reach a target: the last
 * index that the leader had at an earlier health probe. A target older than this is replaced.
 */
const TARGET_AGE_MS_MAX = 15_000;

interface Members {
  status(timeoutMs: number): Promise<readonly NodeStatus[]>;
}

export class CatchUp {
  readonly #node: NodeId;
  readonly #members: Members;
  readonly #clock: Pick<Clock, 'monotonicMs'>;
  #target: { readonly index: number; readonly seenAtMs: number } | undefined;
  #isDone = false;

  constructor(node: NodeId, members: Members, clock: Pick<Clock, 'monotonicMs'>) {
    this.#node = node;
    this.#members = members;
    this.#clock = clock;
  }

  /** Returns why the node has not caught up yet, or undefined if it has. */
  async whyNotCaughtUp(): Promise<string | undefined> {
    if (this.#isDone) return undefined;
    const why = this.#describeLag(await this.#members.status(STATUS_TIMEOUT_MS));
    this.#isDone ||= why === undefined;
    return why;
  }

  #describeLag(members: readonly NodeStatus[]): string | undefined {
    const own = members.find(({ node }) => node === this.#node);
    if (own === undefined) return 'this node is not a member yet';
    const { consensus, storage } = own;
    if (consensus === undefined) return 'its consensus does not answer yet';
    // A storage with a full disk (`flushError`) counts as serving, because it still handles reads
    // and deletes.
    if (storage === undefined || (!storage.healthy && storage.flushError === undefined)) {
      return 'its storage does not serve yet';
    }
    const term = Math.max(...members.map((each) => each.consensus?.term ?? 0));
    const leader = members.find(
      (each) => each.consensus?.role === 'leader' && each.consensus.term === term,
    )?.consensus;
    if (leader === undefined) return 'no leader answers';
    const nowMs = this.#clock.monotonicMs();
    if (this.#target === undefined || nowMs - this.#target.seenAtMs > TARGET_AGE_MS_MAX) {
      // Use the leader's last index, not its commit index, which may be too low until a new leader
      // has committed its first entry.
      this.#target = { index: leader.lastIndex, seenAtMs: nowMs };
    }
    const reached = Math.min(consensus.commitIndex, consensus.durableIndex, storage.appliedIndex);
    if (reached >= this.#target.index) return undefined;
    return `it has ${reached} of the leader's ${leader.lastIndex} entries`;
  }
}
