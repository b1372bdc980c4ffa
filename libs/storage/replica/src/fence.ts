/**
 * A pure state machine that tracks whether a store's data can be trusted, and what is allowed while
 * it cannot (the store is "fenced"). `Recovery` carries out the steps. The replica only asks what
 * it may do.
 *
 * A state may allow three things, each of which has a getter:
 *   - Access (`allowsAccess`): the store may be read and written. So entries from _live_ are
 *     applied, the chain is compared with the leader's, and beacons report the next expiry.
 *   - Pull (`allowsPulling`): missing entries are requested.
 *   - Serve (`allowsServing`): reads, outcome queries and snapshot requests are answered, and
 *     beacons say healthy.
 *
 * `hasUntrustedData` is true while the store still holds the untrusted data. To replace the store
 * is to install a snapshot in it, or to empty it.
 *
 *   state     meaning                                        access                     pull   serve
 *   sound     the data is trusted                            yes                        yes    yes
 *   found     damage is known, and not handled yet           unless `hasUntrustedData`  no     no
 *   asking    other storages are asked for a snapshot        unless `hasUntrustedData`  no     no
 *   pulling   the store is filled from the start of the log  yes                        yes    no
 *   any       while the store is being replaced              no                         no     no
 *
 * Transitions
 *   any              ─► found      `fence`
 *   found            ─► asking     `startRecovery`
 *   asking           ─► pulling    `startPulling`, if there is no snapshot and the store is emptied
 *   asking, pulling  ─► sound      `onReplaced`, when a snapshot is installed
 *   pulling          ─► sound      `onCaughtUp`
 *
 * Invariants
 *   1. A replica that may serve may also pull, and one that may pull may also access the store.
 *      Untrusted data that is still in the store is not touched until it is replaced.
 *   2. Only `startRecovery` leaves `found`. So damage that is found while earlier damage is
 *      being handled is handled as well.
 */
import { assert } from '@kvstore/std';

export type FenceState =
  | { readonly kind: 'sound' }
  | {
      readonly kind: 'found' | 'asking';
      readonly why: Error;
      /**
       * True if the store still holds the damaged or diverged data. False if it is empty or has
       * been replaced.
       */
      readonly hasUntrustedData: boolean;
    }
  | { readonly kind: 'pulling'; readonly why: Error };

const SOUND: FenceState = { kind: 'sound' };

export class Fence {
  #state: FenceState = SOUND;
  /** True while the store is being replaced. Nothing else may use the store then. */
  #isReplacing = false;

  get state(): FenceState {
    return this.#state;
  }

  /** The damage that prevents serving until the data is rebuilt. */
  get reason(): Error | undefined {
    return this.#state.kind === 'sound' ? undefined : this.#state.why;
  }

  /** Whether the store still holds the untrusted data. */
  get hasUntrustedData(): boolean {
    return 'hasUntrustedData' in this.#state && this.#state.hasUntrustedData;
  }

  /** Whether the store may be read and written ("access" in the table above). */
  get allowsAccess(): boolean {
    return !this.#isReplacing && !this.hasUntrustedData;
  }

  get allowsPulling(): boolean {
    const { kind } = this.#state;
    return this.allowsAccess && (kind === 'sound' || kind === 'pulling');
  }

  get allowsServing(): boolean {
    return this.allowsAccess && this.#state.kind === 'sound';
  }

  /** Records newly found damage. */
  fence(why: Error, hasUntrustedData: boolean): void {
    this.#state = { kind: 'found', why, hasUntrustedData };
  }

  /** Starts handling the damage, by moving from `found` to `asking`. Returns the reason for the fence. */
  startRecovery(): Error {
    assert(this.#state.kind === 'found', 'damage must be found before it is handled');
    this.#state = { ...this.#state, kind: 'asking' };
    return this.#state.why;
  }

  /** Called when no snapshot is available. Switches to pulling the log, unless more damage was found. */
  startPulling(): void {
    if (this.#state.kind !== 'asking') return;
    assert(
      !this.#state.hasUntrustedData,
      'the damaged data must be removed before the log is pulled',
    );
    this.#state = { kind: 'pulling', why: this.#state.why };
  }

  /** Called when all committed entries are applied. Returns whether that makes the data sound. */
  onCaughtUp(): boolean {
    if (this.#state.kind !== 'pulling') return false;
    this.#state = SOUND;
    return true;
  }

  beginReplacing(): void {
    this.#isReplacing = true;
  }

  /** Called also when the replacement failed. */
  endReplacing(): void {
    this.#isReplacing = false;
  }

  /**
   * Called when the store's data was replaced by a snapshot, or by `nothing`, which means that the
   * store was emptied. Returns true if this lifts the fence.
   */
  onReplaced(replacement: 'snapshot' | 'nothing'): boolean {
    const state = this.#state;
    if (state.kind === 'sound') return false;
    // In the state `found`, there is new damage that `startRecovery` has not picked up yet. So
    // the fence stays, even after a snapshot (invariant 2).
    if (replacement === 'snapshot' && state.kind !== 'found') {
      this.#state = SOUND;
      return true;
    }
    // The fence stays, but the untrusted data is gone. `pulling` already implies that, and has no
    // `hasUntrustedData` field.
    if (state.kind !== 'pulling') this.#state = { ...state, hasUntrustedData: false };
    return false;
  }
}
