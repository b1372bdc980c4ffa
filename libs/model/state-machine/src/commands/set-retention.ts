/**
 * Sets how much history is kept (`retention.ts`). The namespace is used only for routing.
 *
 *   u64 age ms (0: forever) · u64 revisions (0: any number)
 */
import { isCount } from '@kvstore/std';
import { HISTORY_AGE_MS_MIN, type RetentionRule } from '../history/retention.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

export interface SetRetentionCommand extends Write, RetentionRule {
  readonly kind: 'set-retention';
}

const NO_KEY = new Uint8Array(0);

export const setRetention: WriteType<SetRetentionCommand> = {
  number: 13,
  requiredLevel: () => 3,
  bytesMax: () => keyWriteBytesMax(NO_KEY, []),
  encode: (writer, { ageMs, revisions }) => void writer.u64(ageMs).u64(revisions),
  decode: (reader, origin) => ({
    kind: 'set-retention',
    ...origin,
    idempotencyKey: undefined,
    digest: 0,
    ageMs: reader.u64(),
    revisions: reader.u64(),
  }),
  // Returns the rule that the command violates, or undefined if the command is valid.
  invalidReason({ ageMs, revisions }) {
    if (!isCount(ageMs) || !isCount(revisions)) return 'a rule has numbers of 53 bits';
    if (ageMs === 0 || ageMs >= HISTORY_AGE_MS_MIN) return undefined;
    return 'history is kept for at least 2 minutes';
  },
  apply({ retention }, command) {
    retention.setRule(command);
    return { kind: 'retained', ...retention.retained };
  },
};
