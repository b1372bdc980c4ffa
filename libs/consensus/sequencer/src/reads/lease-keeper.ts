/**
 * Publishes the leader's lease and commit index on this process's `LeaseBoard`, which lets a local
 * gateway serve reads without asking the consensus service. A lease starts at the tick whose
 * heartbeats a majority has answered, which is known only later. So this class also remembers when
 * its recent ticks happened.
 *
 * Invariant: `publish` is called before any output of the Raft core leaves the process. So a commit
 * index is on the board before any storage, gateway or member can learn of it, and a lease that the
 * core gave up is withdrawn before another member is asked to lead.
 */
import type { LeaseBoard, Moment } from '@kvstore/contract';
import type { HeldLease, RaftNode } from '@kvstore/raft';

interface Tick extends Moment {
  /**
   * The time that was passed to the core for this tick. A lease that starts at this tick has the
   * same value in `sentAtMs`.
   */
  readonly tickedAtMs: number;
}

export class LeaseKeeper {
  readonly #board: LeaseBoard;
  readonly #raft: Pick<RaftNode, 'lease'>;
  readonly #ticksMax: number;
  /**
   * The most recent ticks. If the tick at which a lease started is no longer in this list, the
   * lease has expired.
   */
  readonly #ticks: Tick[] = [];
  /** The lease that is currently published on the board, if any. */
  #publishedLease: HeldLease | undefined;

  /** A lease lasts less than `electionTicks`, which therefore bounds how many ticks are remembered. */
  constructor(board: LeaseBoard, raft: Pick<RaftNode, 'lease'>, electionTicks: number) {
    this.#board = board;
    this.#raft = raft;
    this.#ticksMax = electionTicks + 1;
    // Clears any lease left by an earlier instance of the consensus service in this process.
    board.withdraw();
  }

  /**
   * Records the time of a tick. Called just before the core ticks and sends its heartbeats.
   *
   * `board.now()` reads the wall clock as well as the monotonic clock. If the machine is suspended
   * between the heartbeats and their responses, the monotonic clock may stop. Only the wall clock
   * then shows that the lease has expired.
   */
  recordTick(tickedAtMs: number): void {
    this.#ticks.push({ tickedAtMs, ...this.#board.now() });
    if (this.#ticks.length > this.#ticksMax) this.#ticks.shift();
  }

  publish(): void {
    const { lease } = this.#raft;
    const previousLease = this.#publishedLease;
    if (previousLease?.index === lease?.index && previousLease?.sentAtMs === lease?.sentAtMs)
      return;
    const sentAt = this.#ticks.find(({ tickedAtMs }) => tickedAtMs === lease?.sentAtMs);
    if (lease === undefined || sentAt === undefined) {
      this.withdraw();
      return;
    }
    this.#publishedLease = lease;
    this.#board.publish({ sentAt, durationMs: lease.durationMs, commitIndex: lease.index });
  }

  withdraw(): void {
    if (this.#publishedLease === undefined) return;
    this.#publishedLease = undefined;
    this.#board.withdraw();
  }
}
