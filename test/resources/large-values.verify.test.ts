/**
 * Fifty values of 16 MiB at once: all are stored, small requests are still served, and the
 * gateway's memory is bounded.
 */
import { readFileSync } from 'node:fs';
import { request } from 'node:http';
import { eventually, needsLinux } from '@kvstore/testing';
import { Cluster } from '../support/cluster.ts';
import { largeValue, MIB, sumOf } from '../support/workloads/large-value.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const SMALL_WRITES = 200;
const VALUES = 50;
/** The memory that the gateway may use above its baseline. The values total 800 MiB. */
const MEMORY_BYTES_MAX = 400 * MIB;

const directory = directoryForEachTest();

test('fifty values of 16 MiB are written and read at once', async () => {
  needsLinux();
  const args = ['--no-restart', '--nodes', '1'];
  const cluster = await Cluster.start({ dataDir: directory.path, args });
  const url = (key: string): string => `${cluster.http[0]}/api/v1/keys/${key}?timeout=60s`;
  // `fetch` is not used, because it copies the bodies while their connections sit idle, until the
  // connections time out.
  const put = (key: string, body: Buffer): Promise<number> =>
    new Promise((resolve, reject) => {
      request(url(key), { method: 'PUT', agent: false })
        .on('response', (answer) => resolve(answer.resume().statusCode ?? 0))
        .on('error', reject)
        .end(body);
    });
  const bytes = largeValue(16 * MIB + VALUES, 1);
  const large = (i: number): Buffer => bytes.subarray(i, i + 16 * MIB);
  const peakBytes = (): number => {
    const status = readFileSync(`/proc/${cluster.member('gateway-1').pid}/status`, 'utf8');
    return Number(/VmHWM:\s+(\d+) kB/.exec(status)?.[1]) * 1024;
  };

  expect(await put('first', largeValue(MIB))).toBe(201);
  const before = peakBytes();
  const places = Array.from({ length: VALUES }, (_, i) => i);
  let left = VALUES;
  const written = places.map(async (i) => {
    // A request that was cut off ends the test, too.
    const status = await put(`large-${i}`, large(i)).catch(String);
    left -= 1;
    return status;
  });
  const small: number[] = [];
  await eventually(
    'all are written',
    async () => {
      // The small writes are limited, because uploads yield to them, and more so on a busy machine.
      if (small.length < SMALL_WRITES) small.push(await put('small', Buffer.from('v')));
      return left === 0;
    },
    600_000,
  );
  expect(new Set(await Promise.all(written))).toEqual(new Set([201]));
  expect(small.every((status) => status < 300)).toBe(true);

  const read = async (i: number): Promise<boolean> => {
    const answer = await fetch(url(`large-${i}`));
    return sumOf(Buffer.from(await answer.arrayBuffer())) === sumOf(large(i));
  };
  expect(await Promise.all(places.map(read))).toEqual(places.map(() => true));
  expect(peakBytes() - before).toBeLessThan(MEMORY_BYTES_MAX);
  cluster.expectAllRun();
  await cluster.untilEqual();
});
