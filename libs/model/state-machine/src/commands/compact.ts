/**
 * Drops history before a revision, as far as the rules allow (`retention.ts`). All namespaces that
 * share the log share their history; the command's namespace is used only for routing. Retrying the
 * command changes nothing, so it needs no idempotency key. The command's own part of the encoding
 * is a single field:
 *
 *   u64 revision
 */
import { revision, type Revision } from '@kvstore/std';
import { rejected, RejectCode } from '../outcomes/outcome.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

export interface CompactCommand extends Write {
  readonly kind: 'compact';
  /** The oldest revision that can be read afterwards. */
  readonly revision: Revision;
}

const NO_KEY = new Uint8Array(0);

/** `number` identifies this kind of command in the log, and `requiredLevel` is the feature level that it needs. */
export const compact: WriteType<CompactCommand> = {
  number: 12,
  requiredLevel: () => 3,
  // The size bound of a write without a key or conditions is enough for this command.
  bytesMax: () => keyWriteBytesMax(NO_KEY, []),
  encode: (writer, command) => void writer.u64(command.revision),
  decode: (reader, origin) => ({
    kind: 'compact',
    ...origin,
    idempotencyKey: undefined,
    // The digest is unused, because it only compares requests that have the same idempotency key.
    digest: 0,
    revision: revision(reader.u64()),
  }),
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
