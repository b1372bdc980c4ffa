/** Why a store that is not the primary refuses a read, with the step that gets an answer. */
import { type Failure, failure } from '@kvstore/contract';
import type { MirrorState } from '@kvstore/state-machine';

const OR_EVENTUAL = 'or ask for the consistency `eventual` to read this copy';

export const EDGE_IS_NOT_LINEARIZABLE = failure(
  'NOT_PRIMARY',
  `This store is an edge, whose copy may lag. Read at the primary region, ${OR_EVENTUAL}.`,
);

export const EDGE_IS_INCOMPLETE = failure(
  'NOT_PRIMARY',
  `This edge has no complete copy yet, so keys may be missing. Try again, ${OR_EVENTUAL}.`,
);

export const ROLE_HAS_CHANGED = failure(
  'NOT_PRIMARY',
  'The role of this store changed during the read. Try again.',
);

export function notPrimary(role: MirrorState['role']): Failure {
  const cause =
    role === 'standby' ? 'is a standby, whose copy may lag' : 'is no longer the primary';
  return failure('NOT_PRIMARY', `This store ${cause}. Read at the primary region, ${OR_EVENTUAL}.`);
}

export function revisionOfOtherRegion(revision: number): Failure {
  return failure(
    'NOT_PRIMARY',
    `Revision ${revision} belongs to another region. Read at the primary region.`,
  );
}

export function revisionNotCopied(revision: number): Failure {
  return failure(
    'NOT_PRIMARY',
    `This mirror has not copied revision ${revision} of its source yet. Try again, or read at the primary region.`,
  );
}
