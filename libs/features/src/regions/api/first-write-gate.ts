/**
 * Holds back a new store's writes until it has checked with its peer region. Every new store starts
 * as a primary, so one that was set up in place of a lost region could otherwise become a second
 * primary. Used only without a failover witness.
 */
import type { KvCluster } from '@kvstore/cluster-client';
import type { Failure } from '@kvstore/contract';
import { TimeLeft } from '@kvstore/service';

/** Each write waits for `checkPeer`, until one such check has succeeded. */
export function gateFirstWrites(
  client: KvCluster,
  checkPeer: (timeoutMs: number) => Promise<Failure | undefined>,
): KvCluster {
  let hasPassedCheck = false;
  const checkAndWrite: KvCluster['write'] = async (request, timeoutMs, allowedBy) => {
    const timeLeft = new TimeLeft(timeoutMs);
    const refusal = await checkPeer(timeoutMs);
    if (refusal !== undefined) return refusal;
    hasPassedCheck = true;
    return client.write(request, Math.max(timeLeft.ms, 1), allowedBy);
  };
  return {
    write: (...call) => (hasPassedCheck ? client.write(...call) : checkAndWrite(...call)),
    get: (...call) => client.get(...call),
    query: (...call) => client.query(...call),
    watch: (...call) => client.watch(...call),
    admin: client.admin,
    get notReadyReason() {
      return client.notReadyReason;
    },
    definitionKinds: client.definitionKinds,
    get featureLevel() {
      return client.featureLevel;
    },
    get logTimeMs() {
      return client.logTimeMs;
    },
    get upgradePending() {
      return client.upgradePending;
    },
  };
}
