/**
 * Sets the work limit (`work/work-limit.ts`). It bounds the cost of one atomic change. The
 * namespace is used only for routing.
 *
 * A limit is either set by an operator, or automatic: gateways derive it from the members' memory.
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import { WORK_LIMIT_LEVEL } from '../feature-level.ts';
import { WORK_LIMIT, WORK_LIMIT_MAX, WORK_LIMIT_MIN } from '../work/work-limit.ts';
import { COMMON_BYTES_MAX } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const FIELDS = struct({
  limit: WORK_LIMIT,
  /** If true, the command does not replace a limit that an operator has set. */
  ifAutomatic: Field.flag,
});

export interface SetWorkLimitCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'set-work-limit';
}

export const setWorkLimit: WriteType<SetWorkLimitCommand> = {
  number: 33,
  requiredLevel: () => WORK_LIMIT_LEVEL,
  bytesMax: () => COMMON_BYTES_MAX,
  ...declaredCodec('set-work-limit', FIELDS),
  // Returns the violated rule, or undefined if the command is valid.
  invalidReason: ({ limit }) =>
    limit.bytes < WORK_LIMIT_MIN || limit.bytes > WORK_LIMIT_MAX
      ? `the work limit is ${WORK_LIMIT_MIN} to ${WORK_LIMIT_MAX} bytes`
      : undefined,
  apply({ work }, { limit, ifAutomatic }) {
    const mayReplace = !ifAutomatic || work.limit.isAutomatic;
    if (mayReplace) work.setLimit(limit);
    return { kind: 'work-limit', ...work.limit };
  },
};
