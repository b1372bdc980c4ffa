/**
 * The position of the next page that a mirror reads from its source. A mirror first makes a full
 * copy of the keys, and then reads changes. The source keeps no state, so any of its gateways can
 * serve the next page. The position is sent as text:
 *
 *   <revision>.<taken>.<chunk>.<place>
 *
 * For example, in the order in which a mirror passes them:
 *
 *   (empty text)        start a full copy
 *   70.0.0.default/Yg   copy the keys as of revision 70, from the key `b` of `default` on
 *   70.0.0.~            all keys of the full copy have been read
 *   70.2.0.             read changes, after the first two of revision 71
 */
import { failure, FailureException } from '@kvstore/contract';
import type { MirrorState } from '@kvstore/state-machine';
import { isCount, type Revision } from '@kvstore/std';

export interface Position {
  /**
   * During a full copy, the revision whose keys are copied. Afterwards, the last revision whose
   * changes have all been read.
   */
  readonly revision: Revision;
  /** The number of changes of the next revision that have been read. */
  readonly taken: number;
  /** A large value may span pages. This counts the chunks of the next value read so far. */
  readonly chunk: number;
  /**
   * The progress of a full copy: `<namespace>/<next key in base64url>`, or `COPY_END_PLACE`. Empty
   * outside a full copy.
   */
  readonly place: string;
}

/**
 * The `place` once all keys have been read. The mirror still has to delete its keys that were not
 * in the copy.
 */
export const COPY_END_PLACE = '~';
/** The whole text of a position that asks for a new full copy. */
export const NEW_COPY_POSITION = '';
const POSITION_PATTERN =
  /^(\d{1,16})[.](\d{1,9})[.](\d{1,2})[.](|~|[a-z0-9._-]{0,63}\/[\w-]{0,1400})$/;

export function positionText({ revision, taken, chunk, place }: Position): string {
  return `${revision}.${taken}.${chunk}.${place}`;
}

/** Throws `FailureException`. */
export function parsePosition(text: string): Position {
  const [, revision, taken, chunk, place = ''] = POSITION_PATTERN.exec(text) ?? [];
  if (!isCount(Number(revision))) {
    throw new FailureException(
      failure('CURSOR_INVALID', 'Pass the previous page’s `next` unchanged.'),
    );
  }
  const numbers = { taken: Number(taken), chunk: Number(chunk) };
  return { revision: Number(revision) as Revision, ...numbers, place };
}

/** The position at which a gateway resumes copying after it has claimed the mirror. */
export function storedPosition({ cursor: revision, copy }: MirrorState): string {
  // `copy` is set only during a full copy. One that has stored no progress yet starts again.
  const isCopyWithoutProgress = copy?.place === '';
  if (isCopyWithoutProgress) return NEW_COPY_POSITION;
  return positionText({ revision, taken: 0, chunk: 0, place: copy?.place ?? '' });
}
