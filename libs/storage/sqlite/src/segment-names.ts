/** Names segment files, and turns a failed fsync into a fatal error. */
import { SegmentError } from '@kvstore/lsm';
import { DiskError } from '@kvstore/std';

export const SEGMENT_SUFFIX = '.segment';

export function segmentName(id: number): string {
  return String(id).padStart(12, '0');
}

/**
 * Runs `sync`. After an I/O error it is unknown what is on the disk, so the result is SYNC_FAILED,
 * which ends the process.
 */
export async function runSync(file: string, sync: () => Promise<void>): Promise<void> {
  try {
    await sync();
  } catch (error) {
    if (!(error instanceof DiskError && error.code === 'IO')) throw error;
    throw new SegmentError('SYNC_FAILED', file, 'could not be made durable', error);
  }
}
