/** The hooks by which features follow and check the changes of keys. `apply-feature.ts` has those of entries. */
import type { Instances, Revision } from '@kvstore/std';
import type { Growth, KeyAtHand, KeyChanges, NewValue } from './key-change.ts';
import type { Outcome, Rejected } from './outcome.ts';
import type { RetentionHooks } from './retention.ts';

export interface KeyspaceHooks extends RetentionHooks {
  /** A step of `write-checks.ts`, if a key with derived data gets a value. */
  readonly refuseValues: (changes: KeyChanges, namesOperations: boolean) => Rejected | undefined;
  /** Whether the growth of this namespace has to be computed and checked. */
  readonly isMetered: (namespace: string) => boolean;
  /** A step of `write-checks.ts`. `chargedBytes` of the growth were reported by `uploadCharged` already. */
  readonly refuseGrowth: (
    namespace: string,
    growth: Growth,
    chargedBytes: number,
  ) => Rejected | undefined;

  /** Supplies `KeyAtHand.derived`. At most one feature has this hook. `live` is the key's record, if it is a value. */
  readonly lookUpDerived: (
    namespace: string,
    key: Uint8Array,
    live: Uint8Array | undefined,
  ) => object | undefined;
  /** A key with derived data has got a new value, or was removed. */
  readonly updateDerived: (
    at: KeyAtHand,
    revision: Revision,
    content: NewValue | undefined,
  ) => void;
  /** Predicts the work of `updateDerived` with this content. */
  readonly derivedWork: (at: KeyAtHand, content: NewValue | undefined) => number | undefined;
  /** Predicts the work of removing the derived data of this content, or of the present value without one. */
  readonly derivedRemovalWork: (at: KeyAtHand, content: NewValue | undefined) => number | undefined;
  /** How many pairs `keyWritten` writes for a key of this namespace. */
  readonly pairsPerWrite: (namespace: string) => number | undefined;
  /** A command has written or deleted the key. Expiry does not call this. */
  readonly keyWritten: (namespace: string, key: Uint8Array) => void;
  /** The live keys and bytes of a namespace have changed by these amounts, for any reason. */
  readonly usageChanged: (
    namespace: string,
    versionKey: Uint8Array,
    keys: number,
    bytes: number,
  ) => void;
  /** The sum of `chargeOf` over the uploads of a namespace has changed by this amount. */
  readonly uploadCharged: (namespace: string, bytes: number) => void;

  /** Whether keys and definitions are copied from another store, which has checked them. */
  readonly isStandby: () => boolean;
  /** A standby becomes the primary, and checks its own writes from now on. Not called below `REGION_CHECKS_LEVEL`. */
  readonly promoted: () => void;
  /** The keys no longer continue what the store had before. */
  readonly startedOver: (cause: 'restore' | 'restore-from-files' | 'recovery') => void;
}

/** All features as one, as a `Keyspace` and its commands see them. */
export interface KeyspaceFeatures extends KeyspaceHooks {
  readonly tables: Instances;
  /** Has the feature that owns this kind of command apply it. */
  apply(command: { readonly kind: string }): Outcome;
}
