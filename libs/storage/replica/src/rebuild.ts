/**
 * Rebuilds this storage from a snapshot of another storage (the source). An attempt is one pass
 * over the possible sources. They are tried in descending order of durable index, except that
 * recently failed sources come last. Only one attempt runs at a time.
 *
 * An interrupted transfer resumes at the same source, as long as it makes progress. Each storage
 * has files of its own, so another source would have to send everything.
 */
import { type Clock, logIndex, type LogIndex, type NodeId, type Timers } from '@kvstore/std';
import { ReceiveOutcome, type SnapshotReceiver } from './snapshot-receiver.ts';
import type { StoragePeers } from './storage-peers.ts';

export interface RebuildOptions {
  readonly peers: StoragePeers;
  readonly receiver: Pick<SnapshotReceiver, 'receive' | 'cancel' | 'receivedBytes'>;
  readonly clock: Clock;
  readonly timers: Timers;
  /**
   * Returns the number that identifies the founded cluster. Undefined until a new storage has
   * learned it from an announcement.
   */
  readonly clusterTag: () => number | undefined;
  readonly applied: () => LogIndex;
  readonly onInstalled: (source: NodeId) => void;
}

/** The pause between two attempts, including while no storage has a sufficient snapshot. */
const PAUSE_MS = 1_000;
const RECENT_FAILURE_MS = 10_000;
/** The maximum number of transfers from one source within an attempt. */
const TRANSFERS_MAX = 32;
/** The outcomes after which a transfer may resume at the same source. */
const INTERRUPTIONS: ReadonlySet<ReceiveOutcome> = new Set([
  ReceiveOutcome.lost,
  ReceiveOutcome.busy,
  ReceiveOutcome.behind,
  ReceiveOutcome.unconfirmed,
]);

export class Rebuild {
  /** The number of transfers that ended with each outcome. */
  readonly outcomes = new Map<ReceiveOutcome, number>(
    Object.values(ReceiveOutcome).map((outcome) => [outcome, 0]),
  );
  /** The number of attempts in which no other storage had a recent enough snapshot. */
  waits = 0;
  readonly #options: RebuildOptions;
  readonly #failedAtMs = new Map<NodeId, number>();
  #lastAttempt: Promise<unknown> = Promise.resolve();
  #pendingAttempts = 0;
  #stopped = false;

  constructor(options: RebuildOptions) {
    this.#options = options;
  }

  /** Whether an attempt is in progress. */
  get isRunning(): boolean {
    return this.#pendingAttempts > 0;
  }

  /** Resolves when no attempt runs. */
  async whenIdle(): Promise<void> {
    await this.#lastAttempt;
  }

  stop(): void {
    this.#stopped = true;
    this.#options.receiver.cancel();
  }

  /** Cancels the running attempt at its next step. */
  cancelAttempt(): void {
    this.#options.receiver.cancel();
  }

  /**
   * Tries each source in turn, after cancelling any running attempt. Resolves to true once a
   * snapshot at or above `minIndex` is installed. If every source fails, pauses and resolves to
   * false. A cancelled attempt resolves to false without the pause. Rejects when the process must
   * stop.
   */
  attempt(minIndex: LogIndex): Promise<boolean> {
    this.#options.receiver.cancel();
    this.#pendingAttempts += 1;
    const attempt = this.#lastAttempt
      .then(() => this.#trySources(minIndex))
      .finally(() => {
        this.#pendingAttempts -= 1;
      });
    this.#lastAttempt = attempt.catch(() => undefined);
    return attempt;
  }

  async #trySources(requestedIndex: LogIndex): Promise<boolean> {
    const { peers, clock, clusterTag, applied } = this.#options;
    // A snapshot must end above what is applied here.
    const minIndex = logIndex(Math.max(requestedIndex, applied() + 1));
    const sources = this.#recentFailuresLast(peers.snapshotSources(minIndex, clock.monotonicMs()));
    if (sources.length === 0) this.waits += 1;
    for (const source of sources) {
      const tag = clusterTag();
      if (this.#stopped || tag === undefined) break;
      const outcome = await this.#receiveFrom(source, tag, minIndex);
      if (outcome === ReceiveOutcome.installed) {
        this.#options.onInstalled(source);
        return true;
      }
      // The attempt was cancelled, or the snapshot is no longer needed. The source has not failed.
      if (outcome === ReceiveOutcome.givenUp) return false;
      this.#failedAtMs.set(source, clock.monotonicMs());
      // The local disk is full, so another source would not help.
      if (outcome === ReceiveOutcome.noSpace) break;
    }
    if (!this.#stopped) await this.#pause();
    return false;
  }

  /**
   * Receives a snapshot from one source, and resumes after interruptions. Returns the outcome of
   * the last transfer.
   */
  async #receiveFrom(source: NodeId, tag: number, minIndex: LogIndex): Promise<ReceiveOutcome> {
    const { peers, receiver, clock } = this.#options;
    for (let transfers = 1; ; transfers++) {
      const bytesBefore = receiver.receivedBytes;
      const outcome = await receiver.receive(source, tag, minIndex);
      this.outcomes.set(outcome, (this.outcomes.get(outcome) ?? 0) + 1);
      const canResume =
        INTERRUPTIONS.has(outcome) &&
        receiver.receivedBytes > bytesBefore &&
        peers.snapshotSources(minIndex, clock.monotonicMs()).includes(source);
      if (!canResume || transfers === TRANSFERS_MAX) return outcome;
    }
  }

  /**
   * Moves recently failed sources to the end, with the latest failure last. The others all get the
   * time 0, and so keep their order.
   */
  #recentFailuresLast(sources: readonly NodeId[]): readonly NodeId[] {
    const now = this.#options.clock.monotonicMs();
    const failureTime = (node: NodeId): number => {
      const at = this.#failedAtMs.get(node);
      return at === undefined || now - at > RECENT_FAILURE_MS ? 0 : at;
    };
    return sources.toSorted((a, b) => failureTime(a) - failureTime(b));
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => void this.#options.timers.after(PAUSE_MS, resolve));
  }
}
