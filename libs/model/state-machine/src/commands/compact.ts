/**
 * Drops history before a revision, as far as the rules allow (`retention.ts`). All namespaces that
 * share the log share their history; the command's namespace is used only for routing. Retrying the
 * command changes nothing, so it needs no idempotency key.
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import { rejected, RejectCode } from '../outcomes/outcome.ts';
import { COMMON_BYTES_MAX } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const FIELDS = struct({
  /** The oldest revision that can be read afterwards. */
  revision: Field.revision,
});

export interface CompactCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'compact';
}

/** `number` identifies this kind of command in the log, and `requiredLevel` is the feature level that it needs. */
export const compact: WriteType<CompactCommand> = {
  number: 12,
  requiredLevel: () => 3,
  bytesMax: () => COMMON_BYTES_MAX,
  ...declaredCodec('compact', FIELDS),
  invalidReason: () => undefined,
  apply({ retention, revision: current }, command) {
    if (command.revision > current) {
      const detail = `revision ${command.revision} is above the present one, ${current}`;
      return rejected(RejectCode.invalidArgument, current, detail);
    }
    retention.compact(command.revision);
    return { kind: 'retained', ...retention.retained };
  },
};
