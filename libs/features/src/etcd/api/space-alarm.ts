/**
 * etcd's NOSPACE alarm, derived from the namespace's quota. The alarm is on while the quota is used
 * up. But usage rarely reaches a byte quota exactly, because the write that would exceed it is
 * refused. So the alarm also turns on when the quota refuses a write through this gateway. The
 * alarm then stays on until there is more free space than at the time of that refusal, or until it
 * is disarmed.
 *
 * Each gateway thread records its own refusals, so `isOn` and `disarm` go to all threads. `isOn`
 * sends them the current quota to compare with. `disarm` sends none, which clears their records.
 */
import { Definitions, type KvCluster } from '@kvstore/cluster-client';
import { type Failure, isFailure, orThrow } from '@kvstore/contract';
import type { GatewayThread, ThreadChannel } from '@kvstore/lifecycle';
import { decodeQuota, type Quota, QUOTA_KIND, usedPercent } from '../../quotas/apply/index.ts';
import type { EtcdKeyspace } from './keyspace.ts';

const READ_TIMEOUT_MS = 2_000;

export class SpaceAlarm {
  readonly #definitions: Definitions;
  readonly #keyspace: EtcdKeyspace;
  /** The channel to the gateway's other threads. */
  readonly #threads: ThreadChannel<Quota | undefined, boolean> | undefined;
  /** The quota's limits and usage just after the last refusal. Undefined if no refusal is on record. */
  #quotaAtRefusal: Quota | undefined;
  #recordingRefusal: Promise<void> | undefined;

  /** `client` has no access checks. */
  constructor(client: KvCluster, keyspace: EtcdKeyspace, thread?: GatewayThread) {
    this.#definitions = new Definitions(client, 'etcd-port');
    this.#keyspace = keyspace;
    this.#threads = thread?.channel('space alarm', (quota: Quota | undefined) =>
      this.#recheckRefusal(quota),
    );
  }

  /** Reads the quota of the namespace, if it has one. The read needs no leader. */
  async readQuota(timeoutMs = READ_TIMEOUT_MS): Promise<Quota | Failure | undefined> {
    const { namespace, serializableReadOptions } = this.#keyspace;
    const found = await this.#definitions.listIn(
      QUOTA_KIND,
      namespace,
      timeoutMs,
      serializableReadOptions,
    );
    return isFailure(found) ? found : found.map(decodeQuota)[0];
  }

  /** Records that the quota has refused a write. */
  noteRefusal(): void {
    this.#recordingRefusal ??= this.readQuota().then((quota) => {
      if (quota !== undefined && !isFailure(quota)) this.#quotaAtRefusal = quota;
      this.#recordingRefusal = undefined;
    });
  }

  /** Throws `FailureException`. */
  async isOn(timeoutMs: number): Promise<boolean> {
    await this.#recordingRefusal;
    const quota = orThrow(await this.readQuota(timeoutMs));
    const hasRefusal = await this.#recheckRefusalOnAllThreads(quota);
    return quota !== undefined && (hasRefusal || usedPercent(quota) >= 100);
  }

  /** Forgets the last refusal. The alarm stays on if the quota is used up. */
  async disarm(): Promise<void> {
    // Passing no quota makes every thread clear its record.
    await this.#recheckRefusalOnAllThreads(undefined);
  }

  async #recheckRefusalOnAllThreads(quota: Quota | undefined): Promise<boolean> {
    const others = (await this.#threads?.askOthers(quota)) ?? [];
    return (await this.#recheckRefusal(quota)) || others.includes(true);
  }

  /**
   * Whether this thread has a refusal on record. The record is cleared first if `quota` is
   * undefined, or if `quota` has more free space than at the time of the refusal.
   */
  async #recheckRefusal(quota: Quota | undefined): Promise<boolean> {
    await this.#recordingRefusal;
    if (this.#quotaAtRefusal === undefined) return false;
    if (quota === undefined || hasMoreRoom(quota, this.#quotaAtRefusal))
      this.#quotaAtRefusal = undefined;
    return this.#quotaAtRefusal !== undefined;
  }
}

function hasMoreRoom(now: Quota, before: Quota): boolean {
  const room = (quota: Quota, resource: 'keys' | 'bytes') =>
    (quota.limits[resource] ?? Infinity) - quota[resource];
  return room(now, 'keys') > room(before, 'keys') || room(now, 'bytes') > room(before, 'bytes');
}
