/**
 * etcd's alarm NOSPACE, by the quota of the namespace. A quota of bytes is rarely used up exactly, so the alarm
 * is also on after this gateway has had a write refused, until there is more room than there was then.
 */
import { Definitions, type KvClient } from '@kvstore/cluster-client';
import { type Failure, isFailure, orThrow } from '@kvstore/contract';
import { decodeQuota, type Quota, QUOTA_KIND, usedPercent } from '../../quotas/apply/index.ts';
import type { EtcdKeyspace } from './keyspace.ts';

const READ_MS = 2_000;

export class SpaceAlarm {
  readonly #definitions: Definitions;
  readonly #keyspace: EtcdKeyspace;
  #atRefusal: Quota | undefined;
  #noting: Promise<void> | undefined;

  /** `client` has no access checks. */
  constructor(client: KvClient, keyspace: EtcdKeyspace) {
    this.#definitions = new Definitions(client, 'etcd-port');
    this.#keyspace = keyspace;
  }

  /** Reads the quota of the namespace, if it has one. The read needs no leader. */
  async quota(timeoutMs = READ_MS): Promise<Quota | Failure | undefined> {
    const { namespace, serializable } = this.#keyspace;
    const found = await this.#definitions.listIn(QUOTA_KIND, namespace, timeoutMs, serializable);
    return isFailure(found) ? found : found.map(decodeQuota)[0];
  }

  /** Records that the quota has refused a write. */
  noteRefusal(): void {
    this.#noting ??= this.quota().then((quota) => {
      if (quota !== undefined && !isFailure(quota)) this.#atRefusal = quota;
      this.#noting = undefined;
    });
  }

  /** Throws `FailureException`. */
  async isOn(timeoutMs: number): Promise<boolean> {
    await this.#noting;
    const quota = orThrow(await this.quota(timeoutMs));
    if (quota === undefined || hasMoreRoom(quota, this.#atRefusal ?? quota)) this.disarm();
    return quota !== undefined && (this.#atRefusal !== undefined || usedPercent(quota) >= 100);
  }

  /** Forgets the last refusal. The alarm stays on if the quota is used up. */
  disarm(): void {
    this.#atRefusal = undefined;
  }
}

function hasMoreRoom(now: Quota, before: Quota): boolean {
  const room = (quota: Quota, of: 'keys' | 'bytes') => (quota.limits[of] ?? Infinity) - quota[of];
  return room(now, 'keys') > room(before, 'keys') || room(now, 'bytes') > room(before, 'bytes');
}
