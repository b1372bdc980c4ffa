/**
 * Finds the spans of the log to which a cluster can be restored. A restore loads a backup and
 * replays the archived log after it, so a missing piece (file) of the log ends a span. For example,
 * backups at the indexes 10, 30 and 70 with the pieces 1-40 and 61-90 give the spans 10-40 and
 * 70-90. Uses only the names of the pieces, and does no IO.
 */
import type { LogPiece } from '../repository/log-archive.ts';

interface Positioned {
  readonly position: { readonly index: number };
}

/**
 * A backup, and the log that continues it without a gap. A later backup inside the span does not
 * start a new span.
 */
export interface LogSpan<Backup> {
  readonly backup: Backup;
  /**
   * The pieces that hold the first entry after the backup and the span's last entry. Undefined if
   * no log continues the backup.
   */
  readonly pieces: { readonly first: LogPiece; readonly last: LogPiece } | undefined;
  /**
   * True if the archive has later entries. The entries right after the span are then missing,
   * rather than not yet archived.
   */
  readonly endsAtGap: boolean;
}

/**
 * `backups`, `pieces` and the result are in log order. `archiveEnd` is the last archived index,
 * including damaged pieces that were left out of `pieces`.
 */
export function logSpans<Backup extends Positioned>(
  backups: readonly Backup[],
  pieces: readonly LogPiece[],
  archiveEnd: number,
): readonly LogSpan<Backup>[] {
  const spans: LogSpan<Backup>[] = [];
  // The last log index of the latest span. Starts below every index.
  let spanEnd = -1;
  let pieceIndex = 0;
  for (const backup of backups) {
    if (backup.position.index <= spanEnd) continue;
    spanEnd = backup.position.index;
    let used: LogSpan<Backup>['pieces'];
    // Extend the span piece by piece, up to the first gap. The next span continues the search from
    // there.
    for (; pieceIndex < pieces.length; pieceIndex++) {
      const piece = pieces[pieceIndex] as LogPiece;
      const followsGap = piece.first > spanEnd + 1;
      if (followsGap) break;
      if (piece.last <= spanEnd) continue;
      used = { first: used?.first ?? piece, last: piece };
      spanEnd = piece.last;
    }
    spans.push({ backup, pieces: used, endsAtGap: archiveEnd > spanEnd });
  }
  return spans;
}
