/** Writes a data set in batches over gRPC, and reads it back over REST. */
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { loadSync, type MethodDefinition, type ServiceDefinition } from '@grpc/proto-loader';
import { grpcSender, restSender } from '../load/calls.ts';
import { percentiles } from '../measure/statistics.ts';
import type { DataSet, Pair } from './data-set.ts';
import type { LimitedNode } from './limited-node.ts';

const BATCH_BYTES = 240_000;
const BATCH_KEYS_MAX = 500;
const WRITERS = 8;
const READERS = 32;
const TRIES_MAX = 300;
const RETRY_MS = 200;

const service = loadSync('kvstore/v1/kvstore.proto', {
  includeDirs: [join(import.meta.dirname, '../../proto')],
})['kvstore.v1.KVStore'] as ServiceDefinition;
const batchPut = service['BatchPut'] as MethodDefinition<
  { readonly entries: readonly Pair[] },
  { readonly results: readonly { readonly status: string }[] }
>;

export interface WriteOptions {
  readonly count: number;
  readonly bytesPerSecond?: number;
  /** No further batch starts once the signal is aborted. */
  readonly signal?: AbortSignal;
}

/** Makes the next writes of `data`. Each is repeated until it is acknowledged. */
export async function write(node: LimitedNode, data: DataSet, options: WriteOptions) {
  const { count, bytesPerSecond = Infinity, signal } = options;
  const { send, close } = await grpcSender(node);
  const batchKeys = Math.min(BATCH_KEYS_MAX, Math.ceil(BATCH_BYTES / data.valueBytes));
  const startMs = performance.now();
  const latencyMs: number[] = [];
  let taken = 0;
  let retries = 0;
  const put = async (entries: readonly Pair[]): Promise<void> => {
    const request = { path: batchPut.path, message: batchPut.requestSerialize({ entries }) };
    for (let tries = 1; ; tries++) {
      try {
        const { results } = batchPut.responseDeserialize(await send(request));
        const failed = results.find(({ status }) => status !== 'ok');
        if (failed === undefined) return;
        throw new Error(`A write has failed: ${JSON.stringify(failed)}`);
      } catch (error) {
        if (tries === TRIES_MAX) throw error;
      }
      retries += 1;
      await sleep(RETRY_MS);
    }
  };
  const writer = async (): Promise<void> => {
    while (taken < count) {
      if (signal?.aborted === true) return;
      const dueMs = startMs + (1_000 * taken * data.valueBytes) / bytesPerSecond;
      const entries = data.take(Math.min(batchKeys, count - taken));
      taken += entries.length;
      const earlyMs = dueMs - performance.now();
      if (earlyMs > 0) await sleep(earlyMs);
      const sentMs = performance.now();
      await put(entries);
      latencyMs.push(performance.now() - sentMs);
    }
  };
  await Promise.all(Array.from({ length: WRITERS }, writer)).finally(close);
  const { p50, p99 } = percentiles(latencyMs);
  return { valuesMB: (taken * data.valueBytes) / 1e6, batchP50Ms: p50, batchP99Ms: p99, retries };
}

/** Sends linearizable GETs. Rejects as soon as one fails or returns a wrong value. */
export async function read(node: LimitedNode, count: number, next: () => Pair) {
  const { send, close } = await restSender(node, READERS);
  const startMs = performance.now();
  const latencyMs: number[] = [];
  let begun = 0;
  const reader = async (): Promise<void> => {
    while (begun++ < count) {
      const { key, value } = next();
      const sentMs = performance.now();
      const found = await send({ method: 'GET', path: `/api/v1/keys/${key}`, body: '' });
      latencyMs.push(performance.now() - sentMs);
      if (!found.equals(value)) throw new Error(`${node.name} has a wrong value for ${key}.`);
    }
  };
  await Promise.all(Array.from({ length: READERS }, reader)).finally(close);
  const { p50, p99 } = percentiles(latencyMs);
  return { perSecond: (1_000 * count) / (performance.now() - startMs), p50Ms: p50, p99Ms: p99 };
}
