/**
 * Moves the id base (`ids.ts`) and the revision ahead, so that a restored store never reuses an id
 * or revision that clients saw before the restore. Neither number ever decreases, so the command is
 * safe to retry.
 *
 * Moving the revision drops all history. Keys are kept. Unlike `advance-revision`, this command
 * does not require an empty store, so clients that write during a restore cannot make it fail. The
 * namespace is used only for routing.
 *
 *   u64 revision · u64 id base
 */
import { revision, type Revision } from '@kvstore/std';
import { ID_BASE_LEVEL, ID_BASE_MAX } from '../ids.ts';
import { ADVANCED_REVISION_MAX } from './advance-revision.ts';
import { keyWriteBytesMax } from './wire-fields.ts';
import type { WriteType } from './write-type.ts';
import type { Write } from './write.ts';

export interface SkipAheadCommand extends Write {
  readonly kind: 'skip-ahead';
  readonly revision: Revision;
  readonly idBase: number;
}

const NO_KEY = new Uint8Array(0);

export const skipAhead: WriteType<SkipAheadCommand> = {
  number: 30,
  requiredLevel: () => ID_BASE_LEVEL,
  // The command has no key and no conditions, so the bound for a write without them is enough.
  bytesMax: () => keyWriteBytesMax(NO_KEY, []),
  encode: (writer, command) => void writer.u64(command.revision).u64(command.idBase),
  decode: (reader, origin) => ({
    kind: 'skip-ahead',
    ...origin,
    idempotencyKey: undefined,
    // A digest of the request is needed only with an idempotency key.
    digest: 0,
    revision: revision(reader.u64()),
    idBase: reader.u64(),
  }),
  invalidReason: (command) =>
    command.revision > ADVANCED_REVISION_MAX || command.idBase > ID_BASE_MAX
      ? 'revisions and ids skip to 2^52 at most'
      : undefined,
  apply(keyspace, command) {
    keyspace.skipIdsTo(command.idBase);
    if (command.revision > keyspace.revision) {
      // Make the revision both the current and the oldest one, and notify the features that the
      // store has started over.
      keyspace.retention.jumpToRevision(command.revision);
      keyspace.features.startedOver('restore');
    }
    // The outcome describes the history that the store now retains.
    return { kind: 'retained', ...keyspace.retention.retained };
  },
};
