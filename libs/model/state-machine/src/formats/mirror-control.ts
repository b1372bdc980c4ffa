/**
 * The format of the command that changes a store's role: primary, demoted (a former primary), or
 * mirror of another store, its source. A standby mirrors a whole store, and an edge one key range.
 * The command also lets a gateway claim the job of copying the source, announces a restore, or
 * advances a primary's revision. The feature `regions` applies the command. Its namespace is used
 * only for routing. A store's `turn` counts its claims and role changes.
 *
 *   u8 action
 *     follow   u8 is an edge · u8+source · u64 source's lineage · u8+namespace · u16+prefix
 *              · u64 base · u8 discards
 *     claim    u8+holder
 *     promote  u8 kind of promotion · u64 turn (only for `drained`)
 *     demote   u64 copied
 *     restore
 *     advance  u64 base
 */
import {
  type ByteReader,
  type ByteWriter,
  DecodeError,
  decodeUtf8,
  encodeUtf8,
  revision,
  type Revision,
} from '@kvstore/std';
import { isNamespace } from '../command-validity.ts';
import { keyWriteBytesMax } from '../commands/wire-fields.ts';
import type { WriteType } from '../commands/write-type.ts';
import type { Write } from '../commands/write.ts';
import { REGION_CHECKS_LEVEL } from '../feature-level.ts';
import { MIRRORS_LEVEL, type MirrorState } from './mirror-state.ts';

export type MirrorAction =
  | FollowAction
  /**
   * Lets the gateway `holder` run the mirror, and increments `turn`. Refused while another gateway
   * holds a claim that has not expired.
   */
  | { readonly kind: 'claim'; readonly holder: string }
  | { readonly kind: 'promote'; readonly how: Promotion }
  /** `copied` is the last revision of this store that the new primary has copied, or 0 if unknown. */
  | { readonly kind: 'demote'; readonly copied: Revision }
  /**
   * Announces that a restore is about to remove all keys. Starts a new lineage, so that mirrors do
   * not copy the removal.
   */
  | { readonly kind: 'restore' }
  /**
   * Makes a primary continue with revisions and lease ids above the revision `base`. The store
   * keeps its keys and its lineage, and drops its history.
   */
  | { readonly kind: 'advance'; readonly base: Revision };

/**
 * Makes this store a mirror of the cluster `source`. For an edge, `namespace` and `prefix` give the
 * range to copy. For a standby, both are empty.
 */
export interface FollowAction extends Pick<
  MirrorState,
  'source' | 'sourceLineage' | 'namespace' | 'prefix'
> {
  readonly kind: 'follow';
  readonly role: 'standby' | 'edge';
  /**
   * The store's next revisions and lease ids are above this value, so they cannot collide with
   * those of the source.
   */
  readonly base: Revision;
  /**
   * Whether the store may discard its existing keys in favor of the source's. If not, the store
   * must be empty. A primary must be empty in either case.
   */
  readonly discards: boolean;
}

export type Promotion =
  /**
   * A promotion without loss: the standby must have copied every write up to its source's demotion.
   * `turn` is the source's turn at that demotion.
   */
  | { readonly kind: 'drained'; readonly turn: number }
  /** Promotes a lagging standby or a demoted store, but not a standby during a full copy. */
  | { readonly kind: 'forced' }
  /** Promotes a standby even during a full copy. */
  | { readonly kind: 'incomplete' };

export interface MirrorControlCommand extends Write {
  readonly kind: 'mirror-control';
  readonly action: MirrorAction;
}

const ACTIONS = ['follow', 'claim', 'promote', 'demote', 'restore', 'advance'] as const;
const PROMOTIONS = ['drained', 'forced', 'incomplete'] as const;
const BASE_MAX = 2 ** 52;
const PREFIX_BYTES_MAX = 1_024;
/** An upper bound on the encoded size of any action. */
const ACTION_BYTES_MAX = PREFIX_BYTES_MAX + 600;
const NO_KEY = new Uint8Array(0);

export const mirrorControl: WriteType<MirrorControlCommand> = {
  number: 22,
  requiredLevel: ({ action }) => (action.kind === 'advance' ? REGION_CHECKS_LEVEL : MIRRORS_LEVEL),
  bytesMax: () => keyWriteBytesMax(NO_KEY, []) + ACTION_BYTES_MAX,
  encode: (writer, { action }) => writeAction(writer, action),
  decode: (reader, origin) => ({
    kind: 'mirror-control',
    ...origin,
    idempotencyKey: undefined,
    digest: 0,
    action: readAction(reader),
  }),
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

function writeAction(writer: ByteWriter, action: MirrorAction): void {
  writer.u8(ACTIONS.indexOf(action.kind));
  switch (action.kind) {
    case 'follow':
      writer.u8(Number(action.role === 'edge'));
      writer.bytes8(encodeUtf8(action.source)).u64(action.sourceLineage);
      writer.bytes8(encodeUtf8(action.namespace)).bytes16(action.prefix);
      writer.u64(action.base).u8(Number(action.discards));
      break;
    case 'claim':
      writer.bytes8(encodeUtf8(action.holder));
      break;
    case 'promote':
      writer.u8(PROMOTIONS.indexOf(action.how.kind));
      if (action.how.kind === 'drained') writer.u64(action.how.turn);
      break;
    case 'demote':
      writer.u64(action.copied);
      break;
    case 'restore':
      break;
    case 'advance':
      writer.u64(action.base);
      break;
  }
}

function readAction(reader: ByteReader): MirrorAction {
  const kind = ACTIONS[reader.u8()];
  switch (kind) {
    case 'follow':
      return {
        kind,
        role: reader.flag() ? 'edge' : 'standby',
        source: decodeUtf8(reader.bytes8()),
        sourceLineage: reader.u64(),
        namespace: decodeUtf8(reader.bytes8()),
        prefix: reader.bytes16(),
        base: revision(reader.u64()),
        discards: reader.flag(),
      };
    case 'claim':
      return { kind, holder: decodeUtf8(reader.bytes8()) };
    case 'promote': {
      const how = PROMOTIONS[reader.u8()];
      if (how === undefined) throw new DecodeError('unknown kind of promotion');
      return { kind, how: how === 'drained' ? { kind: how, turn: reader.u64() } : { kind: how } };
    }
    case 'demote':
      return { kind, copied: revision(reader.u64()) };
    case 'restore':
      return { kind };
    case 'advance':
      return { kind, base: revision(reader.u64()) };
    default:
      throw new DecodeError('unknown action of a mirror');
  }
}
