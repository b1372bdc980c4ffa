/**
 * Sets the work limit (`work/work-limit.ts`). It bounds the cost of one atomic change. The
 * namespace is used only for routing.
 *
 * A limit is either set by an operator, or automatic: gateways derive it from the members' memory.
 *
 *   u64 `limit.bytes` · u8 `limit.isAutomatic` · u8 `ifAutomatic`
 */
import { WORK_LIMIT_LEVEL } from '../feature-level.ts';
import {
  readWorkLimit,
  WORK_LIMIT_MAX,
  WORK_LIMIT_MIN,
  type WorkLimit,
  writeWorkLimit,
} from '../work/work-limit.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

export interface SetWorkLimitCommand extends Write {
  readonly kind: 'set-work-limit';
  readonly limit: WorkLimit;
  /** If true, the command does not replace a limit that an operator has set. */
  readonly ifAutomatic: boolean;
}

const NO_KEY = new Uint8Array(0);

export const setWorkLimit: WriteType<SetWorkLimitCommand> = {
  number: 33,
  requiredLevel: () => WORK_LIMIT_LEVEL,
  bytesMax: () => keyWriteBytesMax(NO_KEY, []),
  encode(writer, { limit, ifAutomatic }) {
    writeWorkLimit(writer, limit).u8(Number(ifAutomatic));
  },
  decode: (reader, origin) => ({
    kind: 'set-work-limit',
    ...origin,
    idempotencyKey: undefined,
    digest: 0,
    limit: readWorkLimit(reader),
    ifAutomatic: reader.flag(),
  }),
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
