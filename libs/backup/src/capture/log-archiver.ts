/**
 * Archives the committed log as it grows, writing a piece (one object with consecutive entries)
 * every second or every 8 MiB. A committed entry can therefore be restored about a second later.
 * The next piece is read while the previous one uploads.
 *
 * Small pieces are merged into larger ones, because a target (a folder or bucket) with a million
 * objects is slow to list. Until the small ones are removed, entries are in the archive twice,
 * which readers expect.
 */
import type { LogEntry } from '@kvstore/contract';
import type { LogIndex, Timer, Timers } from '@kvstore/std';
import type { LogPiece } from '../repository/log-archive.ts';
import { encodeEntries } from '../repository/log-entries.ts';
import type { Repository } from '../repository/repository.ts';
import type { LogTail } from './log-tail.ts';

export interface LogArchiverOptions {
  readonly repository: Repository;
  readonly tail: LogTail;
  readonly timers: Timers;
  /** Called after each piece, with the last entry that is in the target. */
  readonly onArchived: (last: LogIndex) => void;
}

const PIECE_BYTES = 8 * 1024 * 1024;
const PIECE_MS = 1_000;
/** This many pieces are merged into one, or fewer if they reach the size limit. */
const MERGE_PIECES_MAX = 64;
const MERGE_BYTES = 64 * 1024 * 1024;

class EntryBuffer {
  readonly entries: LogEntry[] = [];
  bytes = 0;

  add(entries: readonly LogEntry[]): void {
    for (const entry of entries) {
      this.entries.push(entry);
      this.bytes += entry.body.length;
    }
  }
}

export class LogArchiver {
  readonly #options: LogArchiverOptions;
  /** Consecutive small pieces written since the last merge. */
  #smallPieces: LogPiece[] = [];
  #smallBytes = 0;
  #currentUpload: Promise<void> = Promise.resolve();
  #uploadFailure: { readonly error: unknown } | undefined;

  constructor(options: LogArchiverOptions) {
    this.#options = options;
  }

  /**
   * Resolves once `tail`, the reader of the committed log, has been stopped, and all entries that
   * it has read are in the target.
   */
  async run(): Promise<void> {
    try {
      await this.#archive();
    } finally {
      // Wait for the upload in progress even after an error, so that the next archiver finds
      // everything that this one wrote.
      await this.#currentUpload;
    }
    this.#throwIfFailed();
  }

  async #archive(): Promise<void> {
    const { tail, timers } = this.#options;
    let buffer = new EntryBuffer();
    let isDue = false;
    let timer: Timer | undefined;
    // `tail` yields empty lists while the log is idle, so `isDue` is noticed even without new
    // entries.
    for await (const entries of tail.read()) {
      this.#throwIfFailed();
      if (entries.length > 0) {
        buffer.add(entries);
        timer ??= timers.after(PIECE_MS, () => (isDue = true));
      }
      if (!isDue && buffer.bytes < PIECE_BYTES) continue;
      timer?.cancel();
      timer = undefined;
      isDue = false;
      const full = buffer;
      buffer = new EntryBuffer();
      await this.#startUpload(full);
    }
    timer?.cancel();
    await this.#startUpload(buffer);
  }

  /** Resolves when the previous piece is stored and this one's upload has begun. */
  async #startUpload(piece: EntryBuffer): Promise<void> {
    await this.#currentUpload;
    this.#throwIfFailed();
    this.#currentUpload = this.#upload(piece).catch((error: unknown) => {
      this.#uploadFailure = { error };
    });
  }

  #throwIfFailed(): void {
    if (this.#uploadFailure !== undefined) throw this.#uploadFailure.error;
  }

  async #upload({ entries, bytes }: EntryBuffer): Promise<void> {
    const [first, last] = [entries[0], entries.at(-1)];
    if (first === undefined || last === undefined) return;
    const { repository, onArchived } = this.#options;
    const piece = { first: first.index, last: last.index };
    await repository.log.put(piece, encodeEntries(entries));
    onArchived(last.index);
    const isSmall = bytes < PIECE_BYTES;
    if (isSmall) {
      this.#smallPieces.push(piece);
      this.#smallBytes += bytes;
    }
    const shouldMerge =
      this.#smallPieces.length === MERGE_PIECES_MAX || this.#smallBytes >= MERGE_BYTES;
    // Only consecutive pieces can be merged, so a large piece ends the current run of small ones.
    if (shouldMerge || !isSmall) await this.#mergeSmallPieces();
  }

  async #mergeSmallPieces(): Promise<void> {
    const { log } = this.#options.repository;
    const pieces = this.#smallPieces;
    this.#smallPieces = [];
    this.#smallBytes = 0;
    const [first, last] = [pieces[0], pieces.at(-1)];
    if (first === undefined || last === undefined || first === last) return;
    await log.put({ first: first.first, last: last.last }, concatenatePieces(log, pieces));
    await log.remove(pieces);
  }
}

async function* concatenatePieces(
  log: Repository['log'],
  pieces: readonly LogPiece[],
): AsyncGenerator<Uint8Array, void, undefined> {
  for (const piece of pieces) yield* log.read(piece, /* mustBeEncrypted */ false);
}
