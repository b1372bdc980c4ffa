/**
 * Determines the time ranges that can be restored from a backup destination. The reader lists all
 * backups and all pieces (files) of the archived log. It reads only the pieces at the ends of
 * ranges, and the pieces that were found damaged before.
 *
 * A range begins at a backup, and lasts as long as the log continues without a gap. An unreadable
 * piece is a gap too, but is discovered only when it is read. So the reader works in passes: it
 * computes the ranges, reads their ends, and starts over without any piece that proved unreadable.
 *
 * Invariant: both ends of a range are valid target times for a restore. The exception is a range of
 * zero length, as for a backup with no log after it.
 */
import { decodeEntryHeader, type RestoreRange } from '@kvstore/contract';
import { type HealthRecord, isFault } from '../health/health-record.ts';
import { HEADER_BYTES_MIN } from '../objects/object-header.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { type LogPiece, pieceName } from '../repository/log-archive.ts';
import { decodeEntries } from '../repository/log-entries.ts';
import type { Repository } from '../repository/repository.ts';
import { type LogSpan, logSpans } from './log-spans.ts';

export type KnownDamage = Pick<HealthRecord, 'damagedBackups' | 'damagedEntries'>;

const PASSES_MAX = 8;
/** Stands in for a timestamp in an unreadable piece. A range computed from it is discarded. */
const UNREADABLE_STAMP = 0;

export class RangeReader {
  /**
   * Caches entry timestamps by piece name and log index. Each `read` starts a new map, and takes
   * over only the timestamps that it uses, so that the cache does not grow.
   */
  #stamps = new Map<string, number>();
  #stampsOfPreviousRead = new Map<string, number>();
  readonly #unreadablePieces = new Set<string>();

  /**
   * Returns the ranges, oldest first, or undefined if each of `PASSES_MAX` passes finds another
   * unreadable piece. Must not be called concurrently. Throws `BackupError`.
   */
  async read(
    repository: Repository,
    damage: KnownDamage | undefined,
  ): Promise<readonly RestoreRange[] | undefined> {
    this.#stampsOfPreviousRead = this.#stamps;
    this.#stamps = new Map();
    this.#unreadablePieces.clear();
    const backups = await usableBackups(repository, damage);
    for (let pass = 0; pass < PASSES_MAX; pass++) {
      const pieces = await repository.log.listWithSizes();
      for (const index of damage?.damagedEntries ?? []) {
        const suspects = pieces.filter(({ first, last }) => first <= index && index <= last);
        // The timestamp is not needed. Reading it finds out whether the piece is still damaged.
        for (const piece of suspects) await this.#readStamp(repository, piece, index);
      }
      const unreadableBefore = this.#unreadablePieces.size;
      // A piece that is no larger than a header cannot hold any entry.
      const usable = pieces.filter(
        (piece) => piece.bytes > HEADER_BYTES_MIN && !this.#unreadablePieces.has(pieceName(piece)),
      );
      const archiveEndIndex = pieces.reduce((highest, { last }) => Math.max(highest, last), 0);
      const ranges: RestoreRange[] = [];
      for (const span of logSpans(backups, usable, archiveEndIndex)) {
        ranges.push(await this.#rangeOf(repository, span));
      }
      // If `#rangeOf` has found another unreadable piece, these ranges are wrong. The next pass
      // leaves that piece out.
      if (this.#unreadablePieces.size === unreadableBefore) return ranges;
    }
    return undefined;
  }

  /** Clears the cache, so that the next `read` reads the pieces again. */
  clearCache(): void {
    this.#stamps.clear();
  }

  /**
   * Converts a span (a backup, and the log that continues it without a gap) to a time range.
   * `pieces` holds the span's first and last piece, and is undefined if no log continues the
   * backup.
   */
  async #rangeOf(
    repository: Repository,
    { backup, pieces, endsAtGap }: LogSpan<BackupRecord>,
  ): Promise<RestoreRange> {
    const createdMs = Date.parse(backup.time);
    if (pieces === undefined)
      return { backup: backup.id, fromMs: createdMs, toMs: createdMs, endsAtGap };
    // A backup may contain writes made after its recorded time. So the range starts no earlier than
    // the first log entry after the backup.
    const { first: firstPiece, last: lastPiece } = pieces;
    const firstEntryMs = await this.#readStamp(repository, firstPiece, backup.position.index + 1);
    const lastEntryMs = await this.#readStamp(repository, lastPiece, lastPiece.last);
    const fromMs = Math.max(createdMs, firstEntryMs);
    // A restore to a time needs all entries with that timestamp. If a gap follows, the first
    // missing entry may also have the timestamp `lastEntryMs`, so the range ends 1 ms earlier.
    const toMs = Math.max(fromMs, endsAtGap ? lastEntryMs - 1 : lastEntryMs);
    return { backup: backup.id, fromMs, toMs, endsAtGap };
  }

  /** Returns the timestamp of an entry. Adds the piece to `#unreadablePieces` if that fails. */
  async #readStamp({ log }: Repository, piece: LogPiece, index: number): Promise<number> {
    const name = pieceName(piece);
    if (this.#unreadablePieces.has(name)) return UNREADABLE_STAMP;
    const key = `${name} ${index}`;
    let stamp = this.#stamps.get(key) ?? this.#stampsOfPreviousRead.get(key);
    if (stamp === undefined) {
      try {
        const parts = log.read(piece, /* mustBeEncrypted */ false);
        for await (const entry of decodeEntries(parts, name)) {
          if (entry.index === index) stamp = decodeEntryHeader(entry.body).stamp;
        }
      } catch (error) {
        // A "fault" concerns only this piece. Other errors, such as an unreachable destination, end
        // the read.
        if (!isFault(error)) throw error;
        // The piece counts as unreadable even if the entry was found before the fault.
        stamp = undefined;
      }
    }
    if (stamp === undefined) this.#unreadablePieces.add(name);
    else this.#stamps.set(key, stamp);
    return stamp ?? UNREADABLE_STAMP;
  }
}

/**
 * Returns the backups oldest first, except those that are known to be damaged or whose encryption
 * key is not available.
 */
async function usableBackups(
  { backups, folder }: Repository,
  damage: KnownDamage | undefined,
): Promise<readonly BackupRecord[]> {
  return (await backups.list()).backups
    .filter(({ id }) => damage?.damagedBackups.includes(id) !== true)
    .filter(({ keyId }) => keyId === undefined || folder.keys.some(({ id }) => id === keyId))
    .toReversed();
}
