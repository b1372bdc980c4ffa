/**
 * What a storage or a backup service tells a consensus process. A report travels on the subject
 * `pull`, gets no answer, and is repeated while it holds.
 */
import { converted, Field, union, type ValueOf, variant, zeroAsNone } from '@kvstore/std';
import { spaceLevelOf } from './space.ts';

const SPACE_LEVEL = converted(Field.u8, { fromStored: spaceLevelOf, toStored: (level) => level });

export type Report = ValueOf<typeof REPORT>;
const REPORT = union('unknown report', {
  /** To the leader: this storage has readers, such as watches, and needs each committed entry promptly. */
  readers: variant(1, {}),
  /** To the storage's own member: how short of space the storage's disk is. */
  space: variant(2, { level: SPACE_LEVEL }),
  /** To every member: a backup service needs the log. */
  'log-hold': variant(3, {
    /** The first entry to keep. Undefined if the service does not know it yet. */
    from: zeroAsNone(Field.logIndex),
  }),
});

export const { encode: encodeReport, decode: decodeReport } = REPORT;
