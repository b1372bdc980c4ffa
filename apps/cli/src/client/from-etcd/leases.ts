/**
 * Copies etcd's leases into the store.
 *
 * Until clients switch to KVStore, they renew their leases at etcd, where the import cannot see the
 * renewals. So each copy gets a placeholder TTL of ten years, and its keys are deleted only when
 * etcd deletes them. At the end of the import, `applyRealTtls` replaces that TTL with the real one from
 * etcd.
 */
import { CommandError } from '../../command-error.ts';
import type { Connection } from './connection.ts';
import type { Sides } from './differences.ts';

const PLACEHOLDER_TTL_SECONDS = 10 * 365 * 86_400;
const CONCURRENCY = 64;

export class LeaseCopies {
  readonly #source: Connection;
  readonly #target: Connection;
  readonly #idsWithPlaceholderTtl = new Set<bigint>();

  constructor({ source, target }: Sides<Connection>) {
    this.#source = source;
    this.#target = target;
  }

  /** Creates the copies that do not exist. The id 0 stands for no lease. */
  async createMissing(ids: readonly bigint[]): Promise<void> {
    const missing = new Set(ids.filter((id) => id !== 0n && !this.#idsWithPlaceholderTtl.has(id)));
    await forEachInBatches(missing, async (ID) => {
      await this.#target.call('LeaseImport', {
        ID,
        TTL: PLACEHOLDER_TTL_SECONDS,
        grantedTTL: PLACEHOLDER_TTL_SECONDS,
      });
      this.#idsWithPlaceholderTtl.add(ID);
    });
  }

  /** Revokes the copies of leases that no longer exist in etcd, once their keys are deleted. */
  async prune(): Promise<void> {
    const live = new Set(await listLeases(this.#source));
    const ended = [...this.#idsWithPlaceholderTtl].filter((id) => !live.has(id));
    await forEachInBatches(ended, async (ID) => {
      const { keys = [] } = await this.#target.call('LeaseTimeToLive', { ID, keys: true });
      if (keys.length === 0) await this.#revoke(ID);
    });
  }

  /**
   * Gives each copy its TTLs from etcd, and revokes the copies of leases that are gone. Returns the
   * number of live leases.
   */
  async applyRealTtls(): Promise<number> {
    let liveCount = 0;
    await forEachInBatches(
      new Set([...this.#idsWithPlaceholderTtl, ...(await listLeases(this.#source))]),
      async (ID) => {
        const times = await fetchLeaseTtls(this.#source, ID);
        if (times === undefined) return this.#revoke(ID);
        this.#idsWithPlaceholderTtl.delete(ID);
        await this.#target.call('LeaseImport', { ID, ...times });
        liveCount++;
      },
    );
    return liveCount;
  }

  async #revoke(ID: bigint): Promise<void> {
    await this.#target.call('LeaseRevoke', { ID }).catch((error: unknown) => {
      if (!(error instanceof CommandError && error.code === 'NOT_FOUND')) throw error;
    });
    this.#idsWithPlaceholderTtl.delete(ID);
  }
}

export async function listLeases(connection: Connection): Promise<readonly bigint[]> {
  const { leases = [] } = await connection.call('LeaseLeases', {});
  return leases.map(({ ID }) => ID);
}

/**
 * Returns the remaining and the granted TTL of a lease in seconds, or undefined if the lease has
 * expired or was revoked.
 */
export async function fetchLeaseTtls(source: Connection, ID: bigint) {
  const { TTL = 0, grantedTTL = 0 } = await source.call('LeaseTimeToLive', { ID });
  if (grantedTTL === 0) return undefined;
  // Add a second, because etcd rounds the remaining time down, and the copy must not expire before
  // the original.
  return { TTL: Math.min(Math.max(TTL, 0) + 1, grantedTTL), grantedTTL };
}

async function forEachInBatches(
  ids: Iterable<bigint>,
  work: (id: bigint) => Promise<void>,
): Promise<void> {
  const all = [...ids];
  for (let at = 0; at < all.length; at += CONCURRENCY) {
    await Promise.all(all.slice(at, at + CONCURRENCY).map(work));
  }
}
