/**
 * Sets how much history is kept (`retention.ts`). The namespace is used only for routing.
 */
import { isCount, type ValueOf } from '@kvstore/std';
import { HISTORY_AGE_MS_MIN, RETENTION_RULE } from '../history/retention.ts';
import { COMMON_BYTES_MAX } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

export interface SetRetentionCommand extends Write, ValueOf<typeof RETENTION_RULE> {
  readonly kind: 'set-retention';
}

export const setRetention: WriteType<SetRetentionCommand> = {
  number: 13,
  requiredLevel: () => 3,
  bytesMax: () => COMMON_BYTES_MAX,
  ...declaredCodec('set-retention', RETENTION_RULE),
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
