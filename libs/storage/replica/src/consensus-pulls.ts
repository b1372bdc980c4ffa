/**
 * Pulls committed entries from the consensus process of any member, one request at a time. Also
 * sends reports, which share the subject of pulls.
 */
import {
  type Bus,
  BusError,
  ConsensusOperation,
  decodePullReply,
  encodePull,
  type FrameCodec,
  FrameKind,
  FrameRefusal,
  type PullReply,
  type Report,
  sealReport,
  type Subjects,
} from '@kvstore/contract';
import { type LogIndex, type NodeId, term } from '@kvstore/std';

export interface ConsensusPullsOptions {
  /**
   * The initial nodes to pull from, the local one first. The others are later replaced by the
   * members listed in the leader's commit announcements.
   */
  readonly nodes: readonly NodeId[];
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  /**
   * Returns the short form of this cluster's id, or undefined if it is not known yet. Replies with
   * another tag come from another cluster, and are ignored.
   */
  readonly clusterTag: () => number | undefined;
}

/** The timeout is short, because each lost request or reply delays catching up by this long. */
const PULL_TIMEOUT_MS = 200;
/**
 * After this many timeouts without a reply from any node, a pull waits longer. Otherwise a busy
 * machine would discard every large reply, and never catch up.
 */
const SLOW_PULL = { afterTimeouts: 40, timeoutMs: 3_000 } as const;

export class ConsensusPulls {
  readonly #options: ConsensusPullsOptions;
  #nodes: readonly NodeId[];
  #timeoutsSinceReply = 0;
  sentCount = 0;

  constructor(options: ConsensusPullsOptions) {
    this.#options = options;
    this.#nodes = options.nodes;
  }

  /** The nodes to pull from, the local one first. */
  get nodes(): readonly NodeId[] {
    return this.#nodes;
  }

  /** Updates the nodes to pull from with the members named by an announcement. */
  updateMembers(members: readonly NodeId[]): void {
    const own = this.#options.nodes.slice(0, 1);
    this.#nodes = [...own, ...members.filter((node) => !own.includes(node))];
  }

  report(node: NodeId, report: Report): void {
    const { bus, frames, subjects } = this.#options;
    bus.publish(subjects.consensus(node, ConsensusOperation.pull), sealReport(frames, report));
  }

  /**
   * Pulls entries from index `from` on. The reply has at least one entry if the node has one.
   * Returns undefined if the node does not answer, or belongs to another cluster.
   */
  async pull(node: NodeId, from: LogIndex, maxBytes: number): Promise<PullReply | undefined> {
    const { bus, frames, subjects } = this.#options;
    this.sentCount += 1;
    try {
      const frame = frames.seal(FrameKind.pull, term(0), encodePull({ from, maxBytes }));
      const subject = subjects.consensus(node, ConsensusOperation.pull);
      const answer = await bus.request(subject, frame, this.#timeoutMs);
      this.#timeoutsSinceReply = 0;
      const received = frames.receive(answer, FrameKind.pullReply, decodePullReply);
      if (received?.frame.sender.name !== node) return undefined;
      if (received.body.clusterTag === this.#options.clusterTag()) return received.body;
      frames.recordRefusal(FrameRefusal.foreign);
      return undefined;
    } catch (error) {
      if (!(error instanceof BusError)) throw error;
      if (error.code === 'TIMEOUT') this.#timeoutsSinceReply += 1;
      return undefined;
    }
  }

  get #timeoutMs(): number {
    const isSlow = this.#timeoutsSinceReply >= SLOW_PULL.afterTimeouts;
    return isSlow ? SLOW_PULL.timeoutMs : PULL_TIMEOUT_MS;
  }
}
