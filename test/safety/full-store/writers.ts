/** The clients of a store that is being filled. They record each write that is acknowledged. */
import { setTimeout as pause } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { crc32c } from '@kvstore/std';
import type { Cluster } from '../../support/cluster.ts';
import { Loops } from '../../support/workloads/loops.ts';
import type { Filling } from './fillings.ts';

type Pair = readonly [key: string, value: Buffer];

const CONNECTIONS = 4;
/** The store counts as full once it has refused this many requests in a row. */
const REFUSALS_WHEN_FULL = 40;
const RETRY_PAUSE_MS = 100;

export class RecordingWriter {
  /** The checksum of each key's value. Undefined if the key was written more than once. */
  readonly #checksums = new Map<string, number | undefined>();
  readonly #cluster: Cluster;
  #requests = 0;
  writes = 0;
  bytes = 0;
  lastError = '';

  constructor(cluster: Cluster) {
    this.#cluster = cluster;
  }

  /** Resolves to whether all pairs were acknowledged. */
  async write(pairs: readonly Pair[]): Promise<boolean> {
    const entries = pairs.map(([key, value]) => ({
      key,
      value: value.toString('base64'),
      encoding: 'base64',
    }));
    const [[key, value]] = pairs as [Pair];
    const api = `${this.#cluster.http[0]}/api/v1`;
    try {
      const response = await (pairs.length === 1
        ? fetch(`${api}/keys/${key}`, { method: 'PUT', body: new Uint8Array(value) })
        : fetch(`${api}/batch/put`, { method: 'POST', body: JSON.stringify({ entries }) }));
      const text = await response.text();
      if (!response.ok || text.includes('"code"')) throw new Error(text.slice(0, 2_000));
    } catch (error) {
      this.lastError = String(error);
      return false;
    }
    for (const [written, bytes] of pairs) {
      this.#checksums.set(written, this.#checksums.has(written) ? undefined : crc32c(bytes));
      this.writes += 1;
      this.bytes += bytes.length;
    }
    return true;
  }

  /** Writes until the store keeps refusing for lack of space, or `bytesMax` more are written. */
  async fill(filling: Filling, bytesMax = Infinity): Promise<'full' | 'written'> {
    const end = this.bytes + bytesMax;
    let refusals = 0;
    const connection = async (): Promise<void> => {
      while (refusals < REFUSALS_WHEN_FULL && this.bytes < end) {
        if (await this.write(filling.request(this.#requests++))) {
          refusals = 0;
          continue;
        }
        if (/disk.* is full/.test(this.lastError)) refusals += 1;
        await pause(RETRY_PAUSE_MS);
      }
    };
    await Promise.all(Array.from({ length: CONNECTIONS }, connection));
    return this.bytes < end ? 'full' : 'written';
  }

  /** Asserts that the store has every acknowledged write. A key's version counts its writes. */
  async expectAllStored(): Promise<void> {
    const keys = [...this.#checksums.keys()];
    const perRequest = this.bytes / this.writes > 10_000 ? 8 : 500;
    let versions = 0;
    const wrong: string[] = [];
    for (let start = 0; start < keys.length; start += perRequest) {
      const some = keys.slice(start, start + perRequest);
      for (const [n, entry] of (await readAll(this.#cluster, some)).entries()) {
        const expected = this.#checksums.get(some[n] as string);
        const isIntact = expected === undefined || crc32c(entry.value) === expected;
        if (!isIntact) wrong.push(some[n] as string);
        versions += entry.version ?? 0;
      }
    }
    expect(wrong.slice(0, 10)).toEqual([]);
    expect(versions).toBeGreaterThanOrEqual(this.writes);
  }
}

/** A batch leaves out large values, so those are read one by one. */
async function readAll(
  { http }: Cluster,
  keys: readonly string[],
): Promise<readonly { readonly value: Uint8Array; readonly version: number }[]> {
  const kv = new KvClient(http, { timeout: '60s' });
  const { results = [] } = await kv.call('BatchGet', { keys });
  return Promise.all(
    results.map(async ({ key, value = '', encoding, version = 0, omitted_bytes: omitted }) => {
      if (!omitted) return { value: Buffer.from(value, encoding), version };
      const response = await fetch(`${http[0]}/api/v1/keys/${key}?timeout=60s`);
      return { value: await response.bytes(), version };
    }),
  );
}

/** Writes small keys and renews the lease of a lock, whatever the store answers. */
export async function startBystander(cluster: Cluster): Promise<{
  /** Asserts that no acknowledged write is lost, and that the lock is still held. */
  stop(): Promise<number>;
  abandon(): Promise<void>;
}> {
  const kv = () => new KvClient(cluster.http, { timeout: '30s' });
  const { lease = 0 } = await kv().call('LeaseGrant', { ttl_seconds: 90 });
  await kv().call('LockAcquire', { name: 'held', lease });
  const writer = new RecordingWriter(cluster);
  const loops = new Loops(1, async (_, turn) => {
    await writer.write([[`steady/${turn}`, Buffer.from(String(turn))]]);
    const url = `${cluster.http[0]}/api/v1/leases/${lease}/keep-alive`;
    // A renewal may fail during the restart. The lock shows whether enough of them succeeded.
    await fetch(url, { method: 'POST' }).then((reply) => reply.text(), String);
    await pause(250);
  });
  return {
    abandon: () => loops.stop(),
    async stop() {
      await loops.stop();
      await writer.expectAllStored();
      expect(await kv().call('LockRelease', { name: 'held', lease })).toMatchObject({
        existed: true,
      });
      return writer.writes;
    },
  };
}
