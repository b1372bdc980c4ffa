/**
 * `node soak-program.ts ADDRESS put|get CLIENTS DATA`: keeps CLIENTS calls in flight indefinitely,
 * over all keys of DATA, which is
 * JSON. Prints once a second how many calls were answered and how many failed, as JSON.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { KvClient } from '@kvstore/client';
import { crash } from '@kvstore/std';
import { DataSet, type DataSetOptions } from './data-set.ts';

export interface SoakCount {
  readonly answered: number;
  readonly failed: number;
  /** `performance.timeOrigin` plus the elapsed time. */
  readonly atMs: number;
}

const REPORT_MS = 1_000;
const PAUSE_AFTER_FAILURE_MS = 100;

const [address = '', call, clients, options] = process.argv.slice(2);
const data = new DataSet(JSON.parse(options ?? '') as DataSetOptions);
const kv = new KvClient(address);
const keys = Array.from({ length: data.keys }, (_, at) => data.key(at).toString());
let begun = 0;
let answered = 0;
let failed = 0;

async function oneCall(): Promise<void> {
  const number = begun++;
  // Each round visits all keys, so every key exists after the first round. Later rounds each use a
  // different order.
  const round = Math.floor(number / keys.length);
  const at = data.shuffled(number % keys.length, round);
  const key = keys[at] as string;
  if (call === 'put') await kv.put(key, data.value(at, round).toString('latin1'));
  else if ((await kv.get(key)) === undefined) throw new Error(`${key} is not there`);
}

async function client(): Promise<never> {
  for (let isFirst = true; ;) {
    try {
      await oneCall();
      answered += 1;
    } catch (error) {
      if (isFirst) process.stderr.write(`${call}: ${String(error)}\n`);
      isFirst = false;
      failed += 1;
      await sleep(PAUSE_AFTER_FAILURE_MS);
    }
  }
}

setInterval(() => {
  const count: SoakCount = { answered, failed, atMs: performance.timeOrigin + performance.now() };
  process.stdout.write(`${JSON.stringify(count)}\n`);
}, REPORT_MS);
for (let at = 0; at < Number(clients); at++) client().catch(crash);
