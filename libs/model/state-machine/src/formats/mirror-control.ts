/**
 * The format of the command that changes a store's role: primary, demoted (a former primary), or
 * mirror of another store, its source. A standby mirrors a whole store, and an edge one key range.
 * The command also lets a gateway claim the job of copying the source, announces a restore, or
 * advances a primary's revision. The feature `regions` applies the command. Its namespace is used
 * only for routing. A store's `turn` counts its claims and role changes.
 */
import { converted, Field, struct, union, type ValueOf, variant } from '@kvstore/std';
import { isNamespace } from '../command-validity.ts';
import { COMMON_BYTES_MAX } from '../commands/wire-fields.ts';
import { declaredCodec, type WriteType } from '../commands/write-type.ts';
import type { Write } from '../commands/write.ts';
import { REGION_CHECKS_LEVEL } from '../feature-level.ts';
import { MIRRORS_LEVEL } from './mirror-state.ts';

export type Promotion = ValueOf<typeof PROMOTION>;
const PROMOTION = union('unknown kind of promotion', {
  /**
   * A promotion without loss: the standby must have copied every write up to its source's demotion.
   * `turn` is the source's turn at that demotion.
   */
  drained: variant(0, { turn: Field.u64 }),
  /** Promotes a lagging standby or a demoted store, but not a standby during a full copy. */
  forced: variant(1, {}),
  /** Promotes a standby even during a full copy. */
  incomplete: variant(2, {}),
});

const FOLLOWER_ROLE = converted(Field.flag, {
  fromStored: (isEdge) => (isEdge ? 'edge' : 'standby'),
  toStored: (role) => role === 'edge',
});

export type MirrorAction = ValueOf<typeof ACTION>;
export type FollowAction = Extract<MirrorAction, { kind: 'follow' }>;
const ACTION = union('unknown action of a mirror', {
  /**
   * Makes this store a mirror of the cluster `source`. For an edge, `namespace` and `prefix` give
   * the range to copy. For a standby, both are empty.
   */
  follow: variant(0, {
    role: FOLLOWER_ROLE,
    source: Field.text8,
    sourceLineage: Field.u64,
    namespace: Field.text8,
    prefix: Field.bytes16,
    /**
     * The store's next revisions and lease ids are above this value, so they cannot collide with
     * those of the source.
     */
    base: Field.revision,
    /**
     * Whether the store may discard its existing keys in favor of the source's. If not, the store
     * must be empty. A primary must be empty in either case.
     */
    discards: Field.flag,
  }),
  /**
   * Lets the gateway `holder` run the mirror, and increments `turn`. Refused while another gateway
   * holds a claim that has not expired.
   */
  claim: variant(1, { holder: Field.text8 }),
  promote: variant(2, { how: PROMOTION }),
  /** `copied` is the last revision of this store that the new primary has copied, or 0 if unknown. */
  demote: variant(3, { copied: Field.revision }),
  /**
   * Announces that a restore is about to remove all keys. Starts a new lineage, so that mirrors do
   * not copy the removal.
   */
  restore: variant(4, {}),
  /**
   * Makes a primary continue with revisions and lease ids above the revision `base`. The store
   * keeps its keys and its lineage, and drops its history.
   */
  advance: variant(5, { base: Field.revision }),
});

const FIELDS = struct({ action: ACTION });

export interface MirrorControlCommand extends Write, ValueOf<typeof FIELDS> {
  readonly kind: 'mirror-control';
}

const BASE_MAX = 2 ** 52;
const PREFIX_BYTES_MAX = 1_024;
/** An upper bound on the encoded size of any action. */
const ACTION_BYTES_MAX = PREFIX_BYTES_MAX + 600;

export const mirrorControl: WriteType<MirrorControlCommand> = {
  number: 22,
  requiredLevel: ({ action }) => (action.kind === 'advance' ? REGION_CHECKS_LEVEL : MIRRORS_LEVEL),
  bytesMax: () => COMMON_BYTES_MAX + ACTION_BYTES_MAX,
  ...declaredCodec('mirror-control', FIELDS),
  // Returns the rule that the action violates, if any.
  invalidReason({ action }) {
    if (action.kind === 'claim') return action.holder === '' ? 'a claim has a holder' : undefined;
    if ('base' in action && action.base > BASE_MAX) return 'a revision advances to 2^52 at most';
    if (action.kind !== 'follow') return undefined;
    const { role, namespace, prefix } = action;
    const rangeSuitsRole =
      role === 'edge' ? isNamespace(namespace) : !namespace && prefix.length === 0;
    const isValid = rangeSuitsRole && prefix.length <= PREFIX_BYTES_MAX;
    return isValid ? undefined : 'an edge has a range, and a standby has none';
  },
  apply: (keyspace, command) => keyspace.features.apply(command),
};
