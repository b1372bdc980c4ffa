/** Finds the stretches of the log that can be restored, from the names of the pieces alone. Pure. */
import type { LogPiece } from '../repository/log-archive.ts';

interface Positioned {
  readonly position: { readonly index: number };
}

/** A backup, and the log that continues it without a gap. Later backups within it add nothing. */
export interface LogSpan<Backup> {
  readonly backup: Backup;
  /**
   * The pieces that hold the first entry after the backup and the span's last entry. Undefined if
   * no log continues the backup.
   */
  readonly pieces: { readonly first: LogPiece; readonly last: LogPiece } | undefined;
  /** The archive has later entries, so those that follow the span are missing and not merely late. */
  readonly endsAtGap: boolean;
}

/** Both lists and the result are in the order of the log. `archiveEnd` includes pieces that are unusable. */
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
