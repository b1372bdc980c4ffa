/**
 * Decides what `kvstore start` does with a data directory that holds no cluster member.
 *
 * An empty directory may belong to a member that has lost its disk. The other members then keep
 * dialling this node's address. Below, "a cluster calls" refers to that.
 *
 *   the data directory                    what the node does
 *   holds a standalone store              runs alone; `join` is an error without `wait_for_init`,
 *                                         or if another node of `join` has a store
 *   empty, with `wait_for_init`           joins through `join`, or waits for `kvstore init`
 *   empty, with `join`                    joins
 *   empty, and a cluster called before    waits for `kvstore init`, or for a restart with `join`
 *   empty, with `peers`                   refuses to start
 *   empty otherwise                       creates a store, which is set aside if a cluster calls
 *                                         before the store has data
 */
import { existsSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { refuseClusterFlags, STANDALONE_FOLDER } from '@kvstore/config';
import { StartError } from '@kvstore/lifecycle';
import type { ServiceStart } from '@kvstore/process';
import { acceptInvitation, checkJoin } from '../accept-invitation.ts';
import { ClusterCallListener } from './cluster-calls.ts';
import { wasExpected } from './set-aside.ts';
import { requireSoleStore } from './sole-store.ts';
import { waitForStore } from './wait-for-store.ts';

/** The result for a node that runs standalone: it opens its own store, or creates one. */
export interface StandaloneStart {
  /**
   * Listens for a cluster that dials this node. Undefined if no cluster can expect the node, or if
   * its port cannot be opened.
   */
  readonly calls: ClusterCallListener | undefined;
  /**
   * Set if the node already answers on its HTTP port. Call it once the store exists, right before
   * the gateway listens. It also answers the `kvstore init` that created the store, if any.
   */
  readonly freeHttpPort?: () => Promise<void>;
}

/** Resolves with undefined when the node has joined a cluster. Throws `StartError`. */
export async function findStore(start: ServiceStart): Promise<StandaloneStart | undefined> {
  const { config } = start;
  const dataDir = resolve(config.dataDir);
  const waitsForInit = config.waitForInit === 'true';
  const hasStore = existsSync(join(dataDir, STANDALONE_FOLDER, 'identity.json'));
  // With `wait_for_init`, all nodes may have the same `join`. The node that has received
  // `kvstore init` or a restore runs the only store alone, until the others join.
  if (hasStore && waitsForInit && config.join !== undefined) {
    const freeHttpPort = await requireSoleStore(start, config.join);
    return { calls: await ClusterCallListener.open(start), freeHttpPort };
  }
  checkJoin(config);
  if (config.join !== undefined && !waitsForInit) {
    await acceptInvitation(start, config.join);
    return undefined;
  }
  const calls = await ClusterCallListener.open(start);
  // `wasExpected` is true if a cluster called during an earlier run.
  const mustWait = !hasStore && (waitsForInit || wasExpected(dataDir));
  if (!mustWait && !hasStore && config.peers !== undefined) {
    throw new StartError(
      'CONFIGURATION',
      'peers is set, but this node would found a store of its own',
      'Run kvstore node to found a cluster, add --join to enter one, or remove peers.',
    );
  }
  if (!mustWait) return { calls };
  // If this node receives `kvstore init`, it starts as a standalone node, which rejects
  // cluster-only flags. Reject them now, so that the init cannot fail on them.
  refuseClusterFlags(process.argv);
  const onFounded = await waitForStore(start, calls);
  const hasJoinedCluster = onFounded === undefined;
  return hasJoinedCluster ? undefined : { calls, freeHttpPort: onFounded };
}
