/**
 * A restored store must not reuse a revision that a client saw before the restore. This command
 * therefore advances the revision of the still empty store, and drops all history.
 *
 * From feature level 8 on, a store that has only leased keys counts as empty. Those keys are kept,
 * so a restore does not release locks. Restores use this command only below level 18, and
 * `skip-ahead` from then on.
 *
 * The command affects the whole store: its namespace is used only for routing. A retried command is
 * refused, because the revision has already been reached.
 */
import { Field, struct, type ValueOf } from '@kvstore/std';
import { rejected, RejectCode } from '../outcomes/outcome.ts';
import { COMMON_BYTES_MAX } from './wire-fields.ts';
import { declaredCodec, type WriteType } from './write-type.ts';
import type { Write } from './write.ts';

const FIELDS = struct({
  /** The new current revision, which also becomes the oldest readable one. */
  to: Field.revision,
});

export interface AdvanceRevisionCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'advance-revision';
}

/** Half of the safe integer range, which leaves the other half for later revisions. */
export const ADVANCED_REVISION_MAX = 2 ** 52;
const LEASED_KEYS_LEVEL = 8;

export const advanceRevision: WriteType<AdvanceRevisionCommand> = {
  number: 18,
  requiredLevel: () => 6,
  bytesMax: () => COMMON_BYTES_MAX,
  ...declaredCodec('advance-revision', FIELDS),
  // Returns the violated rule, or undefined if the command is valid.
  invalidReason: ({ to }) =>
    to > ADVANCED_REVISION_MAX ? 'a revision advances to 2^52 at most' : undefined,
  apply(
    { retention, revision: current, keyCount: totalKeys, leases, features, featureLevel },
    { to },
  ) {
    if (to <= current) {
      const detail = `revision ${to} is not above the present one, ${current}`;
      return rejected(RejectCode.invalidArgument, current, detail);
    }
    const toleratedKeys = featureLevel >= LEASED_KEYS_LEVEL ? leases.countKeys() : 0;
    const keys = totalKeys - toleratedKeys;
    // Keys that have expired but are not yet removed count too, because removing them would take a
    // further revision.
    if (keys > 0)
      return rejected(RejectCode.notEmpty, current, `the store is not empty (keys: ${keys})`);
    // The jump also drops the history.
    retention.jumpToRevision(to);
    features.startedOver('restore');
    return { kind: 'retained', ...retention.retained };
  },
};
