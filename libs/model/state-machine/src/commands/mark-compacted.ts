/**
 * Advances a namespace's compaction mark, the revision below which its history is reported as
 * compacted (`compaction-marks.ts`).
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import { COMPACTION_MARKS_LEVEL } from '../feature-level.ts';
import { COMMON_BYTES_MAX } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const FIELDS = struct({
  /** The oldest revision that can be read afterwards. */
  revision: Field.revision,
});

export interface MarkCompactedCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'mark-compacted';
  readonly idempotencyKey: undefined;
}

export const markCompacted: WriteType<MarkCompactedCommand> = {
  number: 28,
  requiredLevel: () => COMPACTION_MARKS_LEVEL,
  bytesMax: () => COMMON_BYTES_MAX,
  ...declaredCodec('mark-compacted', FIELDS),
  invalidReason: () => undefined,
  apply(keyspace, command) {
    const { compactionMarks, revision: currentRevision } = keyspace;
    const rejection = compactionMarks.advanceMark(command.namespace, command.revision);
    return rejection ?? { kind: 'marked', revision: currentRevision };
  },
};
