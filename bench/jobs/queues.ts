/** The queues that are compared, each on one server that syncs every write to its disk. */
import { createRequire } from 'node:module';
import type { KvClient } from '@kvstore/client';
import { anyFreePorts } from '../../apps/supervisor/src/cluster/port-plan.ts';
import { Child } from '../systems/child.ts';
import { startKvstoreNode } from '../systems/kvstore-node.ts';
import type { Teardown } from '../teardown.ts';

export interface QueueSystem {
  readonly title: string;
  /** The URL of its server. */
  readonly address: string;
  open(name: string): JobQueue;
}

export interface JobQueue {
  add(jobs: readonly object[]): Promise<unknown>;
  /** Starts a worker with a connection of its own, and returns the function that stops it. */
  work(concurrency: number, onJob: () => unknown, address?: string): Promise<() => Promise<void>>;
  close(): Promise<void>;
}

/** Declared here, because the types of BullMQ would slow down every build. */
interface BullMq {
  readonly Queue: new (
    name: string,
    options: object,
  ) => {
    addBulk(jobs: readonly object[]): Promise<unknown>;
    close(): Promise<void>;
  };
  readonly Worker: new (
    name: string,
    handler: () => Promise<unknown>,
    options: object,
  ) => {
    waitUntilReady(): Promise<unknown>;
    close(): Promise<void>;
  };
}

/** One node, and a system for each of the clients, by their titles. */
export async function startOurs(
  clients: Readonly<Record<string, typeof KvClient>>,
  teardown: Teardown,
): Promise<QueueSystem[]> {
  const node = await startKvstoreNode(teardown.temporaryDirectory(), undefined, teardown);
  const { http } = await node.endpoints();
  return Object.entries(clients).map(([title, Client]) => ({
    title,
    address: http,
    open(name) {
      const producer = new Client(http);
      const queue = producer.queue(name);
      return {
        add: (jobs) => Promise.all(jobs.map((data) => queue.add(data))),
        work: async (concurrency, onJob, address = http) => {
          const kv = new Client(address);
          await kv.queue(name).work(onJob, { concurrency });
          return () => kv.close();
        },
        close: () => producer.close(),
      };
    },
  }));
}

export async function startBullMq(teardown: Teardown): Promise<QueueSystem> {
  const require = createRequire(import.meta.url);
  const { Queue, Worker } = require('bullmq') as BullMq;
  const { version } = require('bullmq/package.json') as { version: string };
  const [port] = await anyFreePorts(1);
  const connection = { host: '127.0.0.1', port };
  const dir = teardown.temporaryDirectory();
  const settings = {
    bind: connection.host,
    port,
    dir,
    save: '',
    appendonly: 'yes',
    appendfsync: 'always',
  };
  const args = Object.entries(settings).flatMap(([name, value]) => [`--${name}`, String(value)]);
  const command = process.env['REDIS_BIN'] ?? 'redis-server';
  const redis = new Child({ name: 'redis', command, args }, teardown);
  const redisVersion = await redis.poll(
    'ready',
    () => /version=([\d.]+).*Ready to accept/s.exec(redis.output)?.[1],
  );
  const url = `redis://${connection.host}:${port}`;
  const open = (name: string): JobQueue => {
    const queue = new Queue(name, { connection, defaultJobOptions: { removeOnComplete: true } });
    return {
      add: (jobs) => queue.addBulk(jobs.map((data) => ({ name, data }))),
      work: async (concurrency, onJob, address = url) => {
        const own = { ...connection, port: Number(new URL(address).port) };
        const worker = new Worker(name, async () => onJob(), { connection: own, concurrency });
        await worker.waitUntilReady();
        return () => worker.close();
      },
      close: () => queue.close(),
    };
  };
  return { title: `BullMQ ${version}, Redis ${redisVersion}`, address: url, open };
}
