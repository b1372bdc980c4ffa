/**
 * Prevents a member that has lost its disk from coming back as a second, standalone store at the
 * same address. The cluster's other members keep trying to connect to that address, which reveals
 * the mistake. In this file, a "call" is such a connection attempt.
 *
 * Calls are checked in two places. `watchForCalls` handles each call as it arrives, even after the
 * store has begun to serve. `untilSafeToServe` delays serving for an initial listening period, and
 * handles a call that arrived before it was known whether the store is used.
 *
 * Invariants
 *   1. An empty store serves only after it has listened for such calls.
 *   2. If a cluster calls, the store yields: it stops, its folder is set aside (renamed), and the
 *      node restarts and waits to join that cluster.
 *   3. A store that users have written to (see `isUnusedStore`) is never set aside. It keeps
 *      serving, and raises an alarm.
 *
 * Yielding happens during a shutdown, whose steps run in reverse order of registration:
 *   1. `#yieldToCluster` sets `#isYielding`, and begins the shutdown.
 *   2. The gateway closes. Until then, it may still acknowledge a write.
 *   3. The step from `watchForCalls` sets `#shouldSetAside` if the store is still unused.
 *   4. The store closes, and the step from the constructor renames its folder.
 */
import { resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { OtherStoreAlarm, ServiceStart } from '@kvstore/process';
import { crash } from '@kvstore/std';
import { canRestart, restartAtExit } from '../replace-process.ts';
import { type ClusterCall, type ClusterCallListener, describeCall } from './cluster-calls.ts';
import { setStoreAside } from './set-aside.ts';

/**
 * Whether users have written to the store. `replaying` means that this is not known yet, because
 * the Raft log is still being applied.
 */
export type StoreUse = 'used' | 'unused' | 'replaying';

const POLL_MS = 5;
/** If the wait for calls is longer than this, a log message explains the delay. */
const NOTICEABLE_MS = 1_000;
/**
 * After this time, a loopback-only node stops listening for calls, because other programs may need
 * its link port.
 */
const LOOPBACK_LISTEN_MS = 10_000;

export class NewStoreGuard {
  readonly #start: ServiceStart;
  readonly #callListener: ClusterCallListener;
  #storeUse: () => StoreUse = () => 'replaying';
  #isYielding = false;
  #shouldSetAside = false;

  /** Create the guard before the store is opened, to get the shutdown order above. */
  constructor(start: ServiceStart, callListener: ClusterCallListener) {
    this.#start = start;
    this.#callListener = callListener;
    start.shutdown.add('unused store', async () => {
      if (this.#shouldSetAside) await setStoreAside(resolve(start.config.dataDir));
    });
    if (callListener.isLoopbackWithDefaultPort)
      setTimeout(() => void callListener.close().catch(crash), LOOPBACK_LISTEN_MS).unref();
  }

  /**
   * Must be called after the storage has started, and before the gateway listens. Calls that arrive
   * during the log replay are left to `untilSafeToServe`.
   */
  watchForCalls(storeUse: () => StoreUse, alarm: OtherStoreAlarm): void {
    this.#storeUse = storeUse;
    this.#start.shutdown.add('use of the store', async () => {
      this.#shouldSetAside = this.#isYielding && storeUse() === 'unused';
    });
    this.#callListener.onCall = (call) => {
      // The handshake of a call is refused. If `hasStore` is set, the refusal tells the caller that
      // a different store runs at this address.
      this.#callListener.hasStore = storeUse() === 'used';
      if (this.#callListener.hasStore) alarm.raise(describeCall(call));
      else if (storeUse() === 'unused') this.#yieldToCluster(call);
    };
  }

  /** Never resolves if the store yields to a cluster. */
  async untilSafeToServe(): Promise<void> {
    const callListener = this.#callListener;
    // Wait for the log replay, but only while the listening period lasts. On a full disk the replay
    // may never finish, and the node must open its ports to report that.
    while (this.#storeUse() === 'replaying' && callListener.remainingListenMs > 0)
      await pause(POLL_MS);
    if (this.#storeUse() === 'used') return;
    if (callListener.remainingListenMs > NOTICEABLE_MS) {
      const seconds = Math.ceil(callListener.remainingListenMs / 1_000);
      this.#start.log.event(
        'info',
        `this store is empty: it serves in ${seconds} s, unless a cluster calls for a lost member at this address`,
        { remedy: 'none; link_port 0 skips this for a node that never was in a cluster' },
      );
    }
    // Unless a call has already arrived, wait out the listening period.
    if (callListener.recentCall === undefined) await pause(callListener.remainingListenMs);
    if (callListener.recentCall !== undefined && this.#storeUse() === 'unused')
      this.#yieldToCluster(callListener.recentCall);
    if (this.#start.shutdown.hasBegun) await new Promise(() => undefined);
  }

  /**
   * Begins the shutdown, whose steps (registered above) set the store aside. The process then
   * restarts itself, or exits with code 1 on a system where it cannot.
   */
  #yieldToCluster(call: ClusterCall): void {
    const { shutdown } = this.#start;
    if (shutdown.hasBegun) return;
    this.#isYielding = true;
    if (canRestart) restartAtExit({});
    shutdown.run(describeCall(call), canRestart ? 0 : 1).catch(crash);
  }
}
