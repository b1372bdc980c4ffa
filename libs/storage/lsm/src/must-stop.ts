/** Decides which failures of background work are fatal and must not be retried. */
import { InvariantError } from '@kvstore/std';
import { SegmentError } from './segment/segment-error.ts';
import { ManifestError } from './version/manifest-error.ts';

/** True if the error leaves the disk in an unknown state, or indicates corrupt data or a bug. */
export function mustStop(error: Error): boolean {
  return (
    error instanceof SegmentError ||
    error instanceof ManifestError ||
    error instanceof InvariantError
  );
}
