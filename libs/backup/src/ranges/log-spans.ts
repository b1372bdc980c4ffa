/** Finds the restorable spans of the archived log, using only the names of its pieces (files). Does no IO. */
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
      if (piece.first > spanEnd + 1) break;
      if (piece.last <= spanEnd) continue;
      used = { first: used?.first ?? piece, last: piece };
      spanEnd = piece.last;
    }
    spans.push({ backup, pieces: used, endsAtGap: archiveEnd > spanEnd });
  }
  return spans;
}
