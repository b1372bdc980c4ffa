import type { ReadPoint } from '@kvstore/state-machine';
import { revisionOf } from '../fields.ts';

interface PointFields {
  readonly revision: number;
  /** No protocol has this field. The gateway sets it to read again at the point of an earlier answer. */
  readonly logTime?: ReadPoint['logTime'];
}

/**
 * Returns the read point (the revision and log time at which to read) for a request's `revision`.
 * Returns undefined if the request reads the current state.
 */
export function requestedReadPoint({ revision, logTime }: PointFields): ReadPoint | undefined {
  const at = revisionOf(revision, 'revision');
  return at && { revision: at, logTime };
}
