/**
 * Sends snapshots of this storage to other storages. A receiver opens a transfer and reads pieces
 * of its files. File 0 is the manifest, and the data files are numbered from 1. A snapshot has only
 * durable data, so opening a transfer first flushes the store if the receiver needs more.
 *
 * At most two transfers are open in total, and at most one per receiver. Each keeps its files from
 * being deleted for at most an hour, and expires when nothing was read for half a minute. At most
 * four reads run at a time.
 */
import {
  type BusMessage,
  decodeSnapshotRequest,
  encodeSnapshotReply,
  type FrameCodec,
  FrameKind,
  SnapshotRefusal,
  type SnapshotReply,
  type SnapshotRequest,
} from '@kvstore/contract';
import { type Clock, type LogIndex, term, type Timer, type Timers } from '@kvstore/std';
import type { ReplicaStore, StoreSnapshot } from './replica-store.ts';

export interface SnapshotSenderOptions {
  readonly store: ReplicaStore;
  readonly frames: FrameCodec;
  readonly incarnation: number;
  readonly clock: Clock;
  readonly timers: Timers;
  /** Whether this storage serves the data of that cluster. */
  readonly servesCluster: (clusterTag: number) => boolean;
  readonly onFailure: (error: unknown) => void;
}

export interface SentCounters {
  /** Bytes of snapshot data sent. */
  bytes: number;
  opened: number;
  refused: number;
  /** Transfers closed by the receiver. */
  closed: number;
  /**
   * Transfers ended by this storage: nothing was read for too long, the transfer took too long, the
   * receiver opened another transfer, or the store was replaced.
   */
  expired: number;
}

interface Transfer {
  readonly receiver: string;
  /** Released when the transfer ends, or earlier if the store is replaced. */
  readonly snapshot: StoreSnapshot;
  readonly openedAtMs: number;
  usedAtMs: number;
}

const TRANSFERS_MAX = 2;
const HELD_MS_MAX = 3_600_000;
const IDLE_MS_MAX = 30_000;
const READS_MAX = 4;
const SWEEP_MS = 5_000;
/** Shorter than the receiver's timeout, so that the receiver gets an answer and retries. */
const FLUSH_WAIT_MS = 5_000;
const TRANSFERS_PER_INCARNATION = 2 ** 20;

export class SnapshotSender {
  readonly counters: SentCounters = { bytes: 0, opened: 0, refused: 0, closed: 0, expired: 0 };
  readonly #options: SnapshotSenderOptions;
  readonly #transfers = new Map<number, Transfer>();
  #lastTransferNumber = 0;
  #runningReads = 0;
  #sweeper: Timer | undefined;

  constructor(options: SnapshotSenderOptions) {
    this.#options = options;
  }

  onRequest(message: BusMessage): void {
    const { frames, onFailure } = this.#options;
    const received = frames.receive(
      message.payload,
      FrameKind.snapshotRequest,
      decodeSnapshotRequest,
    );
    if (received === undefined) return;
    this.#answer(received.frame.sender.name, received.body)
      .then((reply) => {
        if (reply === undefined) return;
        if (reply.kind === 'refused') this.counters.refused += 1;
        const body = encodeSnapshotReply(reply);
        message.respond(frames.seal(FrameKind.snapshotReply, term(0), body));
      })
      .catch(onFailure);
  }

  endAllTransfers(): void {
    for (const id of this.#transfers.keys()) this.#endTransfer(id, 'expired');
  }

  async #answer(receiver: string, request: SnapshotRequest): Promise<SnapshotReply | undefined> {
    switch (request.kind) {
      case 'open':
        return this.#open(receiver, request.clusterTag, request.minIndex);
      case 'read':
        return this.#read(receiver, request);
      case 'close':
        if (this.#transfers.get(request.transfer)?.receiver === receiver) {
          this.#endTransfer(request.transfer, 'closed');
        }
        return undefined;
    }
  }

  async #open(receiver: string, clusterTag: number, minIndex: LogIndex): Promise<SnapshotReply> {
    const { store, servesCluster, incarnation, clock } = this.#options;
    for (const [id, each] of this.#transfers) {
      // A receiver that asks again has given up its last transfer, or was restarted.
      if (each.receiver === receiver) this.#endTransfer(id, 'expired');
    }
    if (!servesCluster(clusterTag)) return refused(SnapshotRefusal.unavailable);
    if (this.#transfers.size >= TRANSFERS_MAX) return refused(SnapshotRefusal.busy);
    if (store.durable.index < minIndex && !(await this.#flushUpTo(minIndex))) {
      return refused(SnapshotRefusal.behind);
    }
    // Repeat both checks, because the state may have changed during the flush.
    if (!servesCluster(clusterTag)) return refused(SnapshotRefusal.unavailable);
    if (this.#transfers.size >= TRANSFERS_MAX) return refused(SnapshotRefusal.busy);
    const snapshot = store.snapshot();
    const { position, manifest } = snapshot;
    this.#lastTransferNumber += 1;
    // The id includes the incarnation, so that ids from before a restart are not reused.
    const transferId = incarnation * TRANSFERS_PER_INCARNATION + this.#lastTransferNumber;
    const now = clock.monotonicMs();
    this.#transfers.set(transferId, { receiver, snapshot, openedAtMs: now, usedAtMs: now });
    this.#sweeper ??= this.#options.timers.every(SWEEP_MS, () => this.#expireTransfers());
    this.counters.opened += 1;
    return { kind: 'opened', transfer: transferId, position, manifestBytes: manifest.length };
  }

  /** Makes entries up to `minIndex` durable, if they are applied. Returns whether they are durable. */
  async #flushUpTo(minIndex: LogIndex): Promise<boolean> {
    const { store, timers } = this.#options;
    if (store.applied.index < minIndex) return false;
    let timer: Timer | undefined;
    const timeout = new Promise<void>((resolve) => {
      timer = timers.after(FLUSH_WAIT_MS, resolve);
    });
    // A flush error is ignored here, because the store retries the flush and reports the failure in
    // its metrics.
    await Promise.race([store.flush().catch(() => undefined), timeout]);
    timer?.cancel();
    return store.durable.index >= minIndex;
  }

  async #read(
    receiver: string,
    request: Extract<SnapshotRequest, { kind: 'read' }>,
  ): Promise<SnapshotReply> {
    const transfer = this.#transfers.get(request.transfer);
    if (transfer === undefined || transfer.receiver !== receiver) {
      return refused(SnapshotRefusal.unknown);
    }
    const { snapshot } = transfer;
    if (snapshot.isReleased || request.file > snapshot.files.length) {
      return refused(SnapshotRefusal.unknown);
    }
    if (this.#runningReads >= READS_MAX) return refused(SnapshotRefusal.busy);
    transfer.usedAtMs = this.#options.clock.monotonicMs();
    const { file, offset, length } = request;
    if (file === 0) return this.#pieceReply(snapshot.manifest.slice(offset, offset + length));
    this.#runningReads += 1;
    try {
      return this.#pieceReply(await snapshot.read(file - 1, offset, length));
    } catch (error) {
      // The store was replaced during the read, which is not a failure of this storage.
      if (snapshot.isReleased) return refused(SnapshotRefusal.unknown);
      throw error;
    } finally {
      this.#runningReads -= 1;
    }
  }

  #pieceReply(bytes: Uint8Array): SnapshotReply {
    this.counters.bytes += bytes.length;
    return { kind: 'piece', bytes };
  }

  #expireTransfers(): void {
    const now = this.#options.clock.monotonicMs();
    for (const [id, { openedAtMs, usedAtMs, snapshot }] of this.#transfers) {
      const hasExpired = now - usedAtMs > IDLE_MS_MAX || now - openedAtMs > HELD_MS_MAX;
      if (hasExpired || snapshot.isReleased) this.#endTransfer(id, 'expired');
    }
  }

  #endTransfer(id: number, counterName: 'closed' | 'expired'): void {
    this.#transfers.get(id)?.snapshot.release();
    this.#transfers.delete(id);
    this.counters[counterName] += 1;
    if (this.#transfers.size > 0) return;
    this.#sweeper?.cancel();
    this.#sweeper = undefined;
  }
}

function refused(reason: SnapshotRefusal): SnapshotReply {
  return { kind: 'refused', reason };
}
