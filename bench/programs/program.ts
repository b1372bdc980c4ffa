/**
 * The measured program. Its argument is a `Target`. It writes its keys, and then answers each `Load`
 * with a `Sample`. Each store gets a process of its own, so the CPU time belongs to one client.
 */
import { setImmediate as nextTurn } from 'node:timers/promises';
import { Values } from '../load/values.ts';
import { percentiles } from '../measure/statistics.ts';
import type { Load, Operation, Sample, Target } from './messages.ts';
import { openStore } from './stores.ts';

/** A multiple of each number of callers, so that no two callers share a key. */
const KEYS = 1_024;
const DOCUMENT_BYTES = 500;

const records = new Values('json', DOCUMENT_BYTES).all.slice(0, KEYS).map((bytes, number) => ({
  key: `documents/${number}`,
  document: { ...(JSON.parse(bytes.toString()) as object), number },
}));
type KeyedDocument = (typeof records)[number];

const store = await openStore(JSON.parse(String(process.argv[2])) as Target);
const calls: Record<Operation, (record: KeyedDocument) => Promise<unknown>> = {
  get: async (record) => checkAnswer(await store.get(record.key), record),
  'lease get': async (record) => checkAnswer(await store.leaseGet?.(record.key), record),
  put: ({ key, document }) => store.put(key, document),
};

for (const record of records) await calls.put(record);
process.on('disconnect', () => process.exit());
process.on('message', (load: Load) => {
  measure(load).then(
    (sample) => process.send?.(sample),
    (error: unknown) => {
      console.error(error);
      process.exit(1);
    },
  );
});
process.send?.('ready');

async function measure({ operation, callers, seconds }: Load): Promise<Sample> {
  const call = calls[operation];
  const latenciesMs: number[] = [];
  const cpuBefore = process.cpuUsage();
  const beganMs = performance.now();
  const endMs = beganMs + seconds * 1_000;
  const runCaller = async (first: number): Promise<void> => {
    for (let number = first; performance.now() < endMs; number += callers) {
      const calledMs = performance.now();
      await call(records[number % KEYS] as KeyedDocument);
      latenciesMs.push(performance.now() - calledMs);
      // The callers of a real server do other work between their calls.
      await nextTurn();
    }
  };
  await Promise.all(Array.from({ length: callers }, (_, caller) => runCaller(caller)));
  const elapsedMs = performance.now() - beganMs;
  const { user, system } = process.cpuUsage(cpuBefore);
  return {
    perSecond: (latenciesMs.length * 1_000) / elapsedMs,
    p99Ms: percentiles(latenciesMs).p99,
    cpuUs: (user + system) / latenciesMs.length,
  };
}

function checkAnswer(answer: unknown, { key, document }: KeyedDocument): void {
  if ((answer as { number?: number } | undefined)?.number === document.number) return;
  throw new Error(`${key} was read as ${JSON.stringify(answer)}`);
}
