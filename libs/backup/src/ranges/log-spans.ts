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
  let end = -1;
  let next = 0;
  for (const backup of backups) {
    if (backup.position.index <= end) continue;
    end = backup.position.index;
    let used: LogSpan<Backup>['pieces'];
    for (; next < pieces.length; next++) {
      const piece = pieces[next] as LogPiece;
      if (piece.first > end + 1) break;
      if (piece.last <= end) continue;
      used = { first: used?.first ?? piece, last: piece };
      end = piece.last;
    }
    spans.push({ backup, pieces: used, endsAtGap: archiveEnd > end });
  }
  return spans;
}
