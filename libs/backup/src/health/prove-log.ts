/**
 * Proves that the archived log continues a backup: the log has no gap, it can be decrypted, and
 * each entry continues the hash chain. The log is stored in files called pieces. A piece that an
 * earlier proof has read is not read again, but must still exist.
 */
import { decodeEntryHeader } from '@kvstore/contract';
import { logIndex, nextChain } from '@kvstore/std';
import { damaged } from '../objects/damage.ts';
import type { BackupRecord } from '../repository/backup-record.ts';
import { type LogArchive, type LogPiece, pieceName } from '../repository/log-archive.ts';
import { decodeEntries } from '../repository/log-entries.ts';
import { type Fault, faultOf, type ProvenPoint } from './health-record.ts';

export interface LogProof {
  readonly point: ProvenPoint;
  /** Why the log cannot be restored beyond the point. */
  readonly fault?: Fault;
}

/** The archiver merges pieces concurrently, so one listing may show a gap that does not exist. */
const ATTEMPTS_MAX = 3;

/**
 * Returns the point up to which the log is intact, and a fault if the log is broken or ends before
 * the index `archived`. `known` is the point that an earlier proof reached. Throws `BackupError` if
 * the backup destination fails.
 */
export async function proveLog(
  log: LogArchive,
  backup: BackupRecord,
  archived: number,
  known?: ProvenPoint,
): Promise<LogProof> {
  const { id, position, time } = backup;
  // Pieces that begin before the log index `listFrom` need not be listed.
  let point = known ?? { backup: id, position, timeMs: Date.parse(time), listFrom: 0 };
  const first = logIndex(position.index + 1);
  for (let attempt = 1; ; attempt++) {
    // The index up to which this attempt has found pieces without a gap. `point` may be further
    // ahead, because it includes what earlier proofs and attempts have read.
    let reached = position.index;
    try {
      for await (const step of log.coveringPieces(
        first,
        undefined,
        attempt === 1 ? point.listFrom : 0,
      )) {
        // A step is a piece with the entries `step.first` to `step.last`, which is needed from
        // `step.from` on. If it holds the first entry after the backup, later proofs can start
        // listing at this piece.
        if (step.from === first) point = { ...point, listFrom: step.first };
        if (step.last > point.position.index) point = await readPiece(log, step, backup, point);
        reached = step.last;
      }
      const end = Math.max(archived, point.position.index);
      if (reached < end) throw log.gapError(reached + 1, end);
      return { point };
    } catch (error) {
      const fault = faultOf(error);
      if (attempt < ATTEMPTS_MAX) continue;
      // If a piece that was proven earlier has disappeared, the known point is invalid: start over
      // without it.
      const isProvenPartLost = known !== undefined && reached < point.position.index;
      return isProvenPartLost ? proveLog(log, backup, archived) : { point, fault };
    }
  }
}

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
