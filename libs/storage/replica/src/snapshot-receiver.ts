/**
 * Fetches a snapshot from one other storage and installs it. A snapshot's "chain" is the hash over
 * all log entries that it covers.
 *
 * One call of `receive` is an "attempt". An attempt has one or more "rounds" (invariant 4). Each
 * round opens a "transfer" at the source, and fetches one snapshot through it, piece by piece.
 *
 * Invariants
 *   1. A snapshot is installed only if it ends above what this storage has applied, and consensus
 *      has confirmed the snapshot's chain.
 *   2. One piece is in memory at a time. Every file is verified before any becomes live.
 *   3. Received pieces are kept for the next attempt, even if that uses another source.
 *   4. A large snapshot is not installed if the log entries after it were compacted away during the
 *      transfer. Instead, the same source is asked for a newer snapshot, and only the additional
 *      files are fetched. Installing first would mean fetching everything again, because a transfer
 *      cannot reuse installed files. Only in round `ROUNDS_MAX` is the snapshot installed
 *      regardless.
 *   5. A file is fetched only while the disk has room for all that is still missing.
 */
import {
  type Bus,
  BusError,
  decodeSnapshotReply,
  encodeSnapshotRequest,
  type FrameCodec,
  FrameKind,
  Limits,
  SnapshotRefusal,
  type SnapshotReply,
  type SnapshotRequest,
  StorageOperation,
  type Subjects,
} from '@kvstore/contract';
import { KeyUnavailableError } from '@kvstore/encryption';
import {
  type Chain,
  DecodeError,
  isShortage,
  logIndex,
  type LogIndex,
  type LogPosition,
  nextChain,
  type NodeId,
  term,
} from '@kvstore/std';
import type { ConsensusPulls } from './consensus-pulls.ts';
import type { IncomingSnapshot, ReplicaStore } from './replica-store.ts';

/** How an attempt ended. */
export const ReceiveOutcome = {
  installed: 'installed',
  /** The source has reached its limit of transfers or reads. */
  busy: 'busy',
  /** The source has not made enough entries durable. */
  behind: 'behind',
  /** The source does not serve, does not answer, or ended the transfer. */
  lost: 'lost',
  /** No consensus process could confirm the snapshot's chain yet. */
  unconfirmed: 'unconfirmed',
  /** The snapshot's chain differs from the leader's. */
  diverged: 'diverged',
  /** The received data does not match the manifest. */
  damaged: 'damaged',
  /** This storage has no space for the snapshot, or lacks other resources. */
  noSpace: 'no-space',
  /** The snapshot is encrypted with a master key that this process cannot use. */
  noKey: 'no-key',
  /** This storage no longer needs the snapshot, or started another attempt. */
  givenUp: 'given-up',
} as const;
export type ReceiveOutcome = (typeof ReceiveOutcome)[keyof typeof ReceiveOutcome];

export interface SnapshotReceiverOptions {
  readonly store: Pick<ReplicaStore, 'receive'>;
  /** A snapshot must end above this index. 0 when the data here is to be replaced in any case. */
  readonly appliedIndex: () => LogIndex;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  /** Reads entries from the logs of the consensus processes. */
  readonly pulls: ConsensusPulls;
  /** The commit index and chain from the leader's latest commit announcement. */
  readonly latestAnnouncement: () =>
    { readonly commitIndex: LogIndex; readonly chain: Chain } | undefined;
  /** Reports the first entry that will be needed from the log, or undefined once none is needed. */
  readonly reportNeededIndex: (from: LogIndex | undefined) => void;
  /** Runs the step that replaces the store, while nothing else uses it. */
  readonly replaceStore: (step: () => Promise<void>) => Promise<void>;
  /** Whether the disk has room for this many more bytes (invariant 5). Default: yes. */
  readonly admitsSnapshot?: (bytes: number) => Promise<boolean>;
  /** The minimum size of a large snapshot (invariant 4). Smaller snapshots are quick to fetch again. */
  readonly largeBytes?: number;
  /** Called when an attempt ends with `no-key`. */
  readonly onMissingKey?: (source: NodeId, error: KeyUnavailableError) => void;
}

const OPEN_TIMEOUT_MS = 8_000;
const PIECE_TIMEOUT_MS = 2_000;
const PIECE_TRIES = 3;
/** Requests name a file by number. The manifest comes first, then the data files in their order. */
const MANIFEST_FILE = 0;
const FIRST_DATA_FILE = 1;
/** A size limit for a pull. A pull returns its first entry even if that exceeds the limit. */
const ONE_ENTRY = 1;
/**
 * Maximum number of snapshots per attempt. The last one is installed even if the log was compacted
 * past it, because the archive may have the entries that follow.
 */
const ROUNDS_MAX = 8;
const LARGE_BYTES = 64 * 1024 * 1024;
/** A manifest is held in memory as a whole. */
const MANIFEST_BYTES_MAX = 64 * 1024 * 1024;

/** Thrown to end an attempt at any step. */
class AttemptAborted extends Error {
  override readonly name = 'Ended';
  readonly outcome: ReceiveOutcome;

  constructor(outcome: ReceiveOutcome) {
    super(outcome);
    this.outcome = outcome;
  }
}

type Opened = Extract<SnapshotReply, { kind: 'opened' }>;

/** Reads a piece of a file of the transfer: at least one byte. */
type ReadPiece = (fileNumber: number, offset: number, length: number) => Promise<Uint8Array>;

export class SnapshotReceiver {
  readonly #options: SnapshotReceiverOptions;
  /** Incremented to cancel the running attempt, which checks the value at each step. */
  #generation = 0;
  /** Bytes of files received. */
  receivedBytes = 0;

  constructor(options: SnapshotReceiverOptions) {
    this.#options = options;
  }

  /** Cancels the running attempt at its next step. */
  cancel(): void {
    this.#generation += 1;
  }

  /**
   * Makes one attempt. A further round follows only if the log was compacted past the round's
   * snapshot meanwhile (invariant 4).
   *
   * The snapshot must reach `minIndex`, because the log begins after that index. The promise
   * rejects only on an error after which the process must stop.
   */
  async receive(source: NodeId, clusterTag: number, minIndex: LogIndex): Promise<ReceiveOutcome> {
    const generation = this.#generation;
    let transferId: number | undefined;
    try {
      for (let round = 1, mustReach = minIndex; ; round++) {
        // Opening a transfer also ends the one from the previous round.
        const opened = await this.#openTransfer(source, clusterTag, mustReach);
        const { position } = opened;
        transferId = opened.transfer;
        if (position.index < mustReach) throw new AttemptAborted(ReceiveOutcome.behind);
        const incoming = await this.#fetchFiles(source, opened, generation);
        const mayFetchNewer = round < ROUNDS_MAX && this.#isLarge(incoming);
        const logBase = mayFetchNewer
          ? await this.#logBaseIfCompactedPast(position.index)
          : undefined;
        this.#abortIfObsolete(position, generation);
        if (logBase === undefined) {
          await this.#options.replaceStore(() => incoming.install());
          return ReceiveOutcome.installed;
        }
        mustReach = logBase;
      }
    } catch (error) {
      this.#options.reportNeededIndex(undefined);
      if (error instanceof KeyUnavailableError) this.#options.onMissingKey?.(source, error);
      const outcome = outcomeOf(error);
      return generation === this.#generation ? outcome : ReceiveOutcome.givenUp;
    } finally {
      if (transferId !== undefined) this.#closeTransfer(source, transferId);
    }
  }

  async #openTransfer(source: NodeId, clusterTag: number, minIndex: LogIndex): Promise<Opened> {
    const reply = await this.#ask(source, { kind: 'open', clusterTag, minIndex }, OPEN_TIMEOUT_MS);
    if (reply.kind !== 'opened') throw new AttemptAborted(ReceiveOutcome.lost);
    return reply;
  }

  #isLarge({ files }: IncomingSnapshot): boolean {
    const { largeBytes = LARGE_BYTES } = this.#options;
    return files.reduce((sum, { bytes }) => sum + bytes, 0) >= largeBytes;
  }

  /** Repeated between the steps: during each, the storage may catch up or cancel the attempt. */
  #abortIfObsolete({ index }: LogPosition, generation: number): void {
    const isAlreadyApplied = index <= this.#options.appliedIndex();
    if (isAlreadyApplied || generation !== this.#generation)
      throw new AttemptAborted(ReceiveOutcome.givenUp);
  }

  /**
   * Checks whether the members' logs can still continue a snapshot that ends at `index`. If they
   * are compacted past it, returns their lowest base, which a newer snapshot must reach. Returns
   * undefined if some log has the next entry, or none is known to be compacted past it.
   */
  async #logBaseIfCompactedPast(index: LogIndex): Promise<LogIndex | undefined> {
    const { pulls, latestAnnouncement } = this.#options;
    // The snapshot ends at the commit index, so no later entry can be missing.
    if (latestAnnouncement()?.commitIndex === index) return undefined;
    const next = logIndex(index + 1);
    const bases: number[] = [];
    for (const node of pulls.nodes) {
      const reply = await pulls.pull(node, next, ONE_ENTRY);
      if (reply?.entries[0]?.index === next) return undefined;
      if (reply !== undefined && reply.firstIndex > next) bases.push(reply.firstIndex - 1);
    }
    return bases.length === 0 ? undefined : logIndex(Math.min(...bases));
  }

  /**
   * Confirms the snapshot's chain, then fetches the manifest and the files that it lists. Installs
   * nothing.
   */
  async #fetchFiles(
    source: NodeId,
    { position, transfer: transferId, manifestBytes }: Opened,
    generation: number,
  ): Promise<IncomingSnapshot> {
    const { store, reportNeededIndex, admitsSnapshot } = this.#options;
    const readPiece: ReadPiece = async (fileNumber, offset, length) => {
      const piece = await this.#fetchPiece(source, transferId, fileNumber, offset, length);
      this.#abortIfObsolete(position, generation);
      return piece;
    };
    this.#abortIfObsolete(position, generation);
    reportNeededIndex(logIndex(position.index + 1));
    await this.#confirmChain(position);
    if (manifestBytes > MANIFEST_BYTES_MAX) throw new AttemptAborted(ReceiveOutcome.damaged);
    const incoming = await store.receive(await fetchManifest(manifestBytes, readPiece));
    if (!isSamePosition(incoming.position, position))
      throw new AttemptAborted(ReceiveOutcome.damaged);
    let missingBytes = incoming.files.reduce((sum, file) => sum + file.bytes - file.received, 0);
    for (const [fileIndex, { bytes, received }] of incoming.files.entries()) {
      if ((await admitsSnapshot?.(missingBytes)) === false)
        throw new AttemptAborted(ReceiveOutcome.noSpace);
      await this.#receiveFile(incoming, fileIndex, readPiece);
      missingBytes -= bytes - received;
    }
    return incoming;
  }

  async #receiveFile(
    incoming: IncomingSnapshot,
    fileIndex: number,
    readPiece: ReadPiece,
  ): Promise<void> {
    const { bytes, received } = incoming.files[fileIndex] as IncomingSnapshot['files'][number];
    // Resume after the bytes that an earlier attempt received. If the finished file then fails
    // verification, fetch it again from offset 0: a power failure may have damaged those earlier
    // bytes.
    const startOffsets = received > 0 ? [received, 0] : [0];
    for (const startOffset of startOffsets) {
      for (let offset = startOffset; offset < bytes;) {
        const piece = await readPiece(FIRST_DATA_FILE + fileIndex, offset, bytes - offset);
        await incoming.write(fileIndex, offset, piece);
        offset += piece.length;
        this.receivedBytes += piece.length;
      }
      if (await incoming.finish(fileIndex)) return;
    }
    throw new AttemptAborted(ReceiveOutcome.damaged);
  }

  /**
   * Checks the snapshot's chain against the newest announcement, or against the log of any
   * consensus process. A log that lacks the snapshot's last entry can still confirm the chain
   * through the next entry: the snapshot's chain, extended by the next entry, must equal that
   * entry's chain.
   */
  async #confirmChain(position: LogPosition): Promise<void> {
    const { pulls, latestAnnouncement } = this.#options;
    const announcement = latestAnnouncement();
    if (announcement?.commitIndex === position.index) {
      requireSameChain(announcement.chain, position.chain);
      return;
    }
    for (const node of pulls.nodes) {
      const entry = (await pulls.pull(node, position.index, ONE_ENTRY))?.entries[0];
      if (entry?.index === position.index) {
        requireSameChain(entry.chain, position.chain);
        return;
      }
      const next = (await pulls.pull(node, logIndex(position.index + 1), ONE_ENTRY))?.entries[0];
      if (next?.index !== position.index + 1) continue;
      const { index, term: entryTerm, kind, body, chain } = next;
      requireSameChain(chain, nextChain(position.chain, index, entryTerm, kind, body));
      return;
    }
    throw new AttemptAborted(ReceiveOutcome.unconfirmed);
  }

  async #fetchPiece(
    source: NodeId,
    transferId: number,
    fileNumber: number,
    offset: number,
    remainingBytes: number,
  ): Promise<Uint8Array> {
    const length = Math.min(remainingBytes, Limits.snapshotPieceBytesMax);
    const request = {
      kind: 'read',
      transfer: transferId,
      file: fileNumber,
      offset,
      length,
    } as const;
    for (let tries = 1; ; tries++) {
      try {
        const reply = await this.#ask(source, request, PIECE_TIMEOUT_MS);
        const isWhole = reply.kind === 'piece' && reply.bytes.length === length;
        // A short piece means that the source's file is shorter than its manifest says.
        if (!isWhole) throw new AttemptAborted(ReceiveOutcome.damaged);
        return reply.bytes;
      } catch (error) {
        const isTimeout = error instanceof BusError && error.code === 'TIMEOUT';
        if (!isTimeout || tries === PIECE_TRIES) throw error;
      }
    }
  }

  /** Throws `AttemptAborted` for a refusal, and `BusError` when there is no answer. */
  async #ask(source: NodeId, request: SnapshotRequest, timeoutMs: number): Promise<SnapshotReply> {
    const { bus, frames, subjects } = this.#options;
    // Every frame has a field for the sender's Raft term. 0 means that the sender knows none.
    const frame = frames.seal(FrameKind.snapshotRequest, term(0), encodeSnapshotRequest(request));
    const subject = subjects.storage(source, StorageOperation.snapshot);
    const answer = await bus.request(subject, frame, timeoutMs);
    const received = frames.receive(answer, FrameKind.snapshotReply, decodeSnapshotReply);
    if (received?.frame.sender.name !== source) throw new AttemptAborted(ReceiveOutcome.lost);
    const reply = received.body;
    if (reply.kind === 'refused') throw new AttemptAborted(outcomeOfRefusal(reply.reason));
    return reply;
  }

  #closeTransfer(source: NodeId, transferId: number): void {
    const { bus, frames, subjects } = this.#options;
    const body = encodeSnapshotRequest({ kind: 'close', transfer: transferId });
    const frame = frames.seal(FrameKind.snapshotRequest, term(0), body);
    bus.publish(subjects.storage(source, StorageOperation.snapshot), frame);
  }
}

async function fetchManifest(bytes: number, readPiece: ReadPiece): Promise<Uint8Array> {
  const manifest = new Uint8Array(bytes);
  for (let offset = 0; offset < bytes;) {
    const piece = await readPiece(MANIFEST_FILE, offset, bytes - offset);
    manifest.set(piece, offset);
    offset += piece.length;
  }
  return manifest;
}

function requireSameChain(leaderChain: Chain, snapshotChain: Chain): void {
  if (leaderChain !== snapshotChain) throw new AttemptAborted(ReceiveOutcome.diverged);
}

function isSamePosition(a: LogPosition, b: LogPosition): boolean {
  return a.index === b.index && a.term === b.term && a.chain === b.chain;
}

function outcomeOfRefusal(reason: SnapshotRefusal): ReceiveOutcome {
  switch (reason) {
    case SnapshotRefusal.busy:
      return ReceiveOutcome.busy;
    case SnapshotRefusal.behind:
      return ReceiveOutcome.behind;
    case SnapshotRefusal.unknown:
    case SnapshotRefusal.unavailable:
      return ReceiveOutcome.lost;
  }
}

/** Maps an error to an outcome. Rethrows errors that have no outcome, after which the process must stop. */
function outcomeOf(error: unknown): ReceiveOutcome {
  if (error instanceof AttemptAborted) return error.outcome;
  if (error instanceof BusError) return ReceiveOutcome.lost;
  if (error instanceof KeyUnavailableError) return ReceiveOutcome.noKey;
  if (error instanceof DecodeError) return ReceiveOutcome.damaged;
  if (isShortage(error)) return ReceiveOutcome.noSpace;
  throw error;
}
