/**
 * Proves that the archived log continues a backup: the log has no gap, it can be decrypted, and
 * each entry continues the hash chain. The log is stored in files called pieces. A piece that an
 * earlier proof has read is not read again, but must still exist. If it is gone, the proof starts
 * over from the backup.
 *
 * For example, a backup ends at entry 100, and an earlier proof has reached 500. This proof lists
 * the pieces from entry 101 on, to see that none is missing, and reads those that go beyond 500.
 */
import { decodeEntryHeader } from '@kvstore/contract';
import { logIndex, nextChain } from '@kvstore/std';
import { damaged } from '../objects/damage.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { type LogArchive, type LogPiece, pieceName } from '../repository/log-archive.ts';
import { decodeEntries } from '../repository/log-entries.ts';
import { type Fault, faultOrRethrow, type ProvenPoint } from './health-record.ts';

export interface LogProof {
  readonly point: ProvenPoint;
  /** Why the log cannot be restored beyond the point. */
  readonly fault?: Fault;
}

/** The archiver merges pieces concurrently, so one listing may show a gap that does not exist. */
const ATTEMPTS_MAX = 3;
/**
 * To save time, a listing skips the pieces that begin before the index `ProvenPoint.listFrom`. This
 * value skips none.
 */
const LIST_ALL = 0;

/**
 * Returns the point up to which the log is intact, and a fault if the log is broken or ends before
 * the index `requiredLogIndex`. `provenEarlier` is the point that an earlier proof reached. Throws `BackupError` if
 * the backup destination fails.
 */
export async function proveLog(
  log: LogArchive,
  backup: BackupRecord,
  requiredLogIndex: number,
  provenEarlier?: ProvenPoint,
): Promise<LogProof> {
  const { id, position, time } = backup;
  // `point` is how far the log is proven. Without an earlier proof, that is the backup's own
  // position.
  let point: ProvenPoint = provenEarlier ?? {
    backup: id,
    position,
    timeMs: Date.parse(time),
    listFrom: LIST_ALL,
  };
  const firstAfterBackup = logIndex(position.index + 1);
  for (let attempt = 1; ; attempt++) {
    // The index up to which this attempt has found pieces without a gap. `point` may be further
    // ahead, because it includes what earlier proofs and attempts have read.
    let listedUpTo = position.index;
    try {
      // A retry lists all pieces, because a merge may have moved needed entries into a piece that
      // begins before `listFrom`.
      const listFrom = attempt === 1 ? point.listFrom : LIST_ALL;
      const pieces = log.coveringPieces(firstAfterBackup, /* last */ undefined, listFrom);
      for await (const piece of pieces) {
        // Later proofs can begin their listing at the first piece that this backup needs.
        const isFirstPiece = piece.firstNeeded === firstAfterBackup;
        if (isFirstPiece) point = { ...point, listFrom: piece.first };
        const hasUnprovenEntries = piece.last > point.position.index;
        if (hasUnprovenEntries) point = await readPiece(log, piece, backup, point);
        listedUpTo = piece.last;
      }
      const requiredUpTo = Math.max(requiredLogIndex, point.position.index);
      if (listedUpTo < requiredUpTo) throw log.gapError(listedUpTo + 1, requiredUpTo);
      return { point };
    } catch (error) {
      // `faultOrRethrow` rethrows any error that does not concern a single file.
      const fault = faultOrRethrow(error);
      if (attempt < ATTEMPTS_MAX) continue;
      // If a piece that was proven earlier has disappeared, the known point is invalid: start over
      // without it.
      const isProvenPartLost = provenEarlier !== undefined && listedUpTo < point.position.index;
      return isProvenPartLost ? proveLog(log, backup, requiredLogIndex) : { point, fault };
    }
  }
}

/**
 * Checks that the piece continues the hash chain from the point `before`, and returns the point at
 * the piece's end.
 */
async function readPiece(
  log: LogArchive,
  piece: LogPiece,
  { keyId }: BackupRecord,
  before: ProvenPoint,
): Promise<ProvenPoint> {
  const name = pieceName(piece);
  const entries = decodeEntries(log.read(piece, keyId !== undefined), name);
  let { position, timeMs } = before;
  for await (const { index, term, kind, body, chain } of entries) {
    if (index <= position.index) continue;
    if (nextChain(position.chain, index, term, kind, body) !== chain) {
      throw damaged(name, `does not continue the log at entry ${index}`);
    }
    position = { index, term, chain };
    timeMs = decodeEntryHeader(body).stamp;
  }
  if (position.index < piece.last) throw damaged(name, `does not have entry ${position.index + 1}`);
  return { ...before, position, timeMs };
}
