/**
 * Advances a namespace's compaction mark, the revision below which its history is reported as
 * compacted (`compaction-marks.ts`).
 *
 * The encoded body is `revision`, as a u64.
 */
import { revision, type Revision } from '@kvstore/std';
import { COMPACTION_MARKS_LEVEL } from '../feature-level.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

export interface MarkCompactedCommand extends Write {
  readonly kind: 'mark-compacted';
  readonly idempotencyKey: undefined;
  /** The oldest revision that can be read afterwards. */
  readonly revision: Revision;
}

const NO_KEY = new Uint8Array(0);

export const markCompacted: WriteType<MarkCompactedCommand> = {
  number: 28,
  requiredLevel: () => COMPACTION_MARKS_LEVEL,
  // The size bound of a write without a key and conditions.
  bytesMax: () => keyWriteBytesMax(NO_KEY, []),
  encode: (writer, command) => void writer.u64(command.revision),
  decode: (reader, origin) => ({
    kind: 'mark-compacted',
    ...origin,
    idempotencyKey: undefined,
    // A digest of the request is needed only with an idempotency key.
    digest: 0,
    revision: revision(reader.u64()),
  }),
  invalidReason: () => undefined,
  apply(keyspace, command) {
    const { compactionMarks, revision: currentRevision } = keyspace;
    const rejection = compactionMarks.advanceMark(command.namespace, command.revision);
    return rejection ?? { kind: 'marked', revision: currentRevision };
  },
};
