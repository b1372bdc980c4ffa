/**
 * Moves the id base (`ids.ts`) and the revision ahead, so that a restored store never reuses an id
 * or revision that clients saw before the restore. Neither number ever decreases, so the command is
 * safe to retry.
 *
 * Moving the revision drops all history. Keys are kept. Unlike `advance-revision`, this command
 * does not require an empty store, so clients that write during a restore cannot make it fail. The
 * namespace is used only for routing.
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import { ID_BASE_LEVEL, ID_BASE_MAX } from '../ids.ts';
import { ADVANCED_REVISION_MAX } from './advance-revision.ts';
import { COMMON_BYTES_MAX } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const FIELDS = struct({ revision: Field.revision, idBase: Field.u64 });

export interface SkipAheadCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'skip-ahead';
}

export const skipAhead: WriteType<SkipAheadCommand> = {
  number: 30,
  requiredLevel: () => ID_BASE_LEVEL,
  bytesMax: () => COMMON_BYTES_MAX,
  ...declaredCodec('skip-ahead', FIELDS),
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
