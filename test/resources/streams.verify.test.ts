/**
 * Streams a listing of a million keys. The memory of gateway and storage grows neither with the
 * listing nor with a slow reader. If the reader disconnects, reading stops.
 */
import { once } from 'node:events';
import { readFileSync } from 'node:fs';
import { get, type IncomingMessage } from 'node:http';
import { createInterface } from 'node:readline';
import { eventually, needsLinux } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { directoryForAllTests } from '../support/test-directory.ts';
import { manyKey, putMany } from '../support/workloads/many-keys.ts';

const KEYS = 1_000_000;
/** The lines alone have 300 MB; the caches of a storage may take 192 MiB. */
const GROWTH_MAX = { gateway: 200 * 2 ** 20, storage: 256 * 2 ** 20 };
/** The share of a listing that may be in flight to a client that reads nothing. */
const SHARE_AHEAD_MAX = 0.05;
/** The storage sends at least this much for the whole listing. */
const LISTING_BYTES_MIN = 100 * KEYS;
const SAMPLE_MS = 10;

const directory = directoryForAllTests();
let cluster: Cluster;

beforeAll(async () => {
  needsLinux();
  const args = ['--no-restart', '--nodes', '1'];
  cluster = await Cluster.start({ dataDir: directory.path, args });
  await putMany(cluster.http[0] as string, 'key/', KEYS);
  // Restart both, because memory freed after the fill would hide what a stream uses.
  const both = cluster.names('gateway', 'storage');
  await cluster.kill(...both);
  await cluster.startAgain(...both);
  await cluster.untilReady();
  await eventually('it lists keys', async () => {
    return (await fetch(`${cluster.http[0]}/api/v1/keys?limit=1`)).ok;
  });
}, 1_200_000);

async function open(): Promise<IncomingMessage> {
  const headers = { accept: 'application/x-ndjson' };
  const request = get(`${cluster.http[0]}/api/v1/keys`, { headers, agent: false });
  const [response] = (await once(request, 'response')) as [IncomingMessage];
  expect(response.statusCode).toBe(200);
  return response;
}

const parts = (): Promise<number> => cluster.metric('storage-1', 'kvstore_storage_reads_total');

/** Asks the kernel, because a request for metrics would add to the bytes that the gateway reads. */
function processFigure(name: string, file: 'io' | 'status', field: string): number {
  const text = readFileSync(`/proc/${cluster.member(name).pid}/${file}`, 'utf8');
  return Number(new RegExp(`^${field}:\\s+(\\d+)`, 'm').exec(text)?.[1]);
}

const resident = (name: string): number => processFigure(name, 'status', 'VmRSS') * 1024;

/** Counts bytes, not parts. Each part has a time limit, so a busy machine makes more and smaller ones. */
const bytesReadByGateway = (): number => processFigure('gateway-1', 'io', 'rchar');

/** The bytes that the gateway has read since `before`, once the storage sends no more. */
async function bytesSince(before: number): Promise<number> {
  let [last, same] = [Number.NaN, 0];
  await eventually('the storage has stopped reading', async () => {
    const now = await parts();
    same = now === last ? same + 1 : 0;
    last = now;
    return same === 100;
  });
  return bytesReadByGateway() - before;
}

/** Runs `work`, and checks that neither process grows by more than `GROWTH_MAX`. */
async function inBoundedMemory(work: () => Promise<void>): Promise<void> {
  const before = { gateway: resident('gateway-1'), storage: resident('storage-1') };
  const most = { ...before };
  const sampling = setInterval(() => {
    most.gateway = Math.max(most.gateway, resident('gateway-1'));
    most.storage = Math.max(most.storage, resident('storage-1'));
  }, SAMPLE_MS);
  await work().finally(() => clearInterval(sampling));
  expect(most.gateway - before.gateway).toBeLessThan(GROWTH_MAX.gateway);
  expect(most.storage - before.storage).toBeLessThan(GROWTH_MAX.storage);
}

async function expectAll(stream: IncomingMessage): Promise<void> {
  let next = 0;
  for await (const line of createInterface({ input: stream, crlfDelay: Infinity })) {
    const { key } = JSON.parse(line) as { key: string };
    if (key !== manyKey('key/', next)) throw new Error(`line ${next} has ${key}`);
    next += 1;
  }
  expect(next).toBe(KEYS);
}

test('a stalled reader holds back the storage, and then gets each key once and in order', async () => {
  await inBoundedMemory(async () => {
    const before = bytesReadByGateway();
    const stream = await open();
    const ahead = await bytesSince(before);
    await expectAll(stream);
    const whole = bytesReadByGateway() - before;
    expect(whole).toBeGreaterThan(LISTING_BYTES_MIN);
    expect(ahead / whole).toBeLessThan(SHARE_AHEAD_MAX);
  });
}, 600_000);

test('reading stops when the reader disconnects midway', async () => {
  const before = bytesReadByGateway();
  const stream = await open();
  for (let taken = 0; taken < 10 * 2 ** 20;) {
    const [chunk] = (await once(stream, 'data')) as [Buffer];
    taken += chunk.length;
  }
  stream.destroy();
  expect(await bytesSince(before)).toBeLessThan(LISTING_BYTES_MIN / 2);
  expect(await cluster.metric('gateway-1', 'kvstore_gateway_waiting_reads')).toBe(0);
}, 600_000);
