/**
 * Makes many calls in one turn. Prints their CPU time, and the heap that they hold at the end of that
 * turn. Arguments: the address, a name in `CALLS`, and the sizes of the bursts.
 */
import { randomUUID } from 'node:crypto';
import { KvClient } from '@kvstore/client';
import { CALLS } from './calls.ts';

const [address = '', name = '', ...sizes] = process.argv.slice(2);
const call = CALLS[name] as (typeof CALLS)[string];

function heapNow(): number {
  (gc as NodeJS.GCFunction)();
  return process.memoryUsage().heapUsed;
}

async function cpuMsOf(work: () => unknown): Promise<number> {
  const before = process.cpuUsage();
  await work();
  const { user, system } = process.cpuUsage(before);
  return Math.round((user + system) / 1_000);
}

async function burst(calls: number) {
  await using kv = new KvClient(address, { namespace: randomUUID(), timeout: '10m' });
  const idleBytes = heapNow();
  let all: Promise<unknown> | undefined;
  const startMs = await cpuMsOf(() => {
    all = Promise.all(Array.from({ length: calls }, (_, n) => call(kv, `${n}/`)));
  });
  const heapBytes = heapNow() - idleBytes;
  return { calls, heapBytes, cpuMs: startMs + (await cpuMsOf(() => all)) };
}

const bursts = [];
for (const size of sizes) bursts.push(await burst(Number(size)));
process.stdout.write(JSON.stringify(bursts));
