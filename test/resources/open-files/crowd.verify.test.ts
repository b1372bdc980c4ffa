/**
 * More clients than file descriptors: the store keeps those that it needs, and goes on. Halfway
 * through, every process is killed and started again. `CROWD_MINUTES=10` makes it a long trial.
 */
import { randomBytes } from 'node:crypto';
import { connect, type Socket } from 'node:net';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import { preloaded } from '../../faults/preloaded/preloaded.ts';
import { eachLayout, type Layout } from '../../support/cluster.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { type LimitedStore, startLimited } from './limited-store.ts';
import { OpenConnection } from './open-connection.ts';

const LIMIT = 256;
const TRIAL_MS = Number(process.env['CROWD_MINUTES'] ?? 0.2) * 60_000;
const STEP_MS = 120_000;
/** Each half of a trial writes at least enough for several flushes and a merge. */
const WRITES_MIN = 120;
const WRITE_PAUSE_MS = 500;
const VALUE_BYTES = 100_000;
const KEYS = 100;
const WATCH = 'GET /api/v1/watch/idle/ HTTP/1.1\r\nhost: localhost\r\n\r\n';

const directory = directoryForEachTest();

/** Clients that take each descriptor that becomes free: watches, and some idle gRPC connections. */
class Crowd {
  readonly #ports: { port: number; isRest: boolean; size: number; sockets: Set<Socket> }[];
  readonly #timer = setInterval(() => this.#fill(), 1_000).unref();

  constructor({ rest, grpc }: LimitedStore) {
    const group = (address: string, isRest: boolean, size: number) => {
      return { port: Number(address.split(':').at(-1)), isRest, size, sockets: new Set<Socket>() };
    };
    this.#ports = [
      ...rest.map((url) => group(url, true, LIMIT)),
      ...grpc.map((address) => group(address, false, 8)),
    ];
  }

  /** Lets one client of each port leave. */
  makeRoom(): void {
    for (const { sockets } of this.#ports) sockets.values().next().value?.destroy();
  }

  leave(): void {
    clearInterval(this.#timer);
    for (const { sockets } of this.#ports) for (const socket of sockets) socket.destroy();
  }

  #fill(): void {
    for (const { port, isRest, size, sockets } of this.#ports) {
      while (sockets.size < size) {
        const socket = connect(port, '127.0.0.1').resume();
        if (isRest) socket.write(WATCH);
        sockets.add(socket.on('error', () => undefined).on('close', () => sockets.delete(socket)));
      }
    }
  }
}

async function hasFlushedMergedAndScrubbed(metricsUrl: string): Promise<boolean> {
  const page = await (await fetch(metricsUrl)).text();
  return ['flushed_bytes', 'compactions', 'scrubs'].every((name) =>
    new RegExp(`^kvstore_storage_${name}_total\\S* [1-9]`, 'm').test(page),
  );
}

type Variant = [layout: Layout | 'single', threads: number];

test.each<Variant>([
  ['single', 4],
  ...eachLayout({ inCi: 'nodes' }).map((layout): Variant => [layout, 1]),
])(
  '%s with %i gateway threads: open connections and background work go on, across a restart',
  async (layout, threads) => {
    const store = await startLimited(layout, directory.path, LIMIT, {
      ...preloaded(directory.path, 'quick-scrubber'),
      KVSTORE_GATEWAY_THREADS: String(threads),
    });
    const connections = store.rest.map((rest) => new OpenConnection(rest));
    const connectionOf = (n: number) => connections[n % connections.length] as OpenConnection;
    for (const each of connections) await each.must('PUT', 'keys/first');
    const crowd = new Crowd(store);
    const values = new Map<number, Buffer>();
    const expectStored = async (via: number, key: number): Promise<void> => {
      const stored = await connectionOf(via).must('GET', `keys/${key}`);
      expect(stored.equals(values.get(key) as Buffer)).toBe(true);
    };
    /** Also keeps the connections from becoming idle. */
    const isHealthy = async (): Promise<boolean> =>
      (await Promise.all(connections.map((each) => each.isStoreHealthy()))).every(Boolean);

    const beganMs = performance.now();
    const workUntil = async (elapsedMs: number): Promise<void> => {
      const processes = store.processes();
      for (let n = 0; n < WRITES_MIN || performance.now() - beganMs < elapsedMs; n++) {
        values.set(n % KEYS, randomBytes(VALUE_BYTES));
        await connectionOf(n).must('PUT', `keys/${n % KEYS}`, values.get(n % KEYS));
        await expectStored(n + 1, n % KEYS);
        if (n >= WRITES_MIN) await sleep(WRITE_PAUSE_MS);
      }
      for (const { name, storageMetrics: url } of processes) {
        if (url === undefined) continue;
        const isDone = async () => (await isHealthy()) && hasFlushedMergedAndScrubbed(url);
        await eventually(`${name} has flushed, merged and scrubbed`, isDone, STEP_MS);
      }
      expect(store.processes()).toEqual(processes);
    };

    try {
      await workUntil(TRIAL_MS / 2);
      for (const { name } of store.processes()) {
        const others = () => store.processes().filter((each) => each.name !== name);
        const before = others();
        await store.restart(name);
        const hasRejoined = () => isHealthy().catch(() => (crowd.makeRoom(), false));
        await eventually(`the store is healthy after ${name} restarted`, hasRejoined, STEP_MS);
        expect(others()).toEqual(before);
      }
      for (const key of values.keys()) await expectStored(key, key);
      await workUntil(TRIAL_MS);
      await connectionOf(0).backUp(STEP_MS);

      const refusals = store.logs().match(/most of the \d+ file descriptors are in use/g);
      expect(refusals?.length).toBeGreaterThanOrEqual(2 * store.rest.length);
      expect(store.logs().match(/.*(EMFILE|too many open files).*/gi)).toBeNull();
    } catch (error) {
      process.stderr.write(store.logs());
      throw error;
    } finally {
      crowd.leave();
      for (const each of connections) each.close();
      await store.stop();
    }
  },
  TRIAL_MS + 10 * 60_000,
);
