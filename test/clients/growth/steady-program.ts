/**
 * Watches, locks and works a queue, with a reader that stays behind. Prints its heap after garbage
 * collection at each of the given numbers of events. Arguments: the address, and those numbers.
 */
import { KvClient } from '@kvstore/client';
import { heapBytes } from './heap.ts';

const ROUND = { transactions: 10, keys: 100, locks: 5, jobs: 25 };
const LAG_EVENTS = 102;
const VALUE = 'x'.repeat(100);

const [address = '', ...marks] = process.argv.slice(2);
await using kv = new KvClient(address, { timeout: '1m' });
const { signal } = new AbortController();
const watch = kv.watch('keys/', { current: true, signal });
const queue = kv.queue('jobs');
const counts = { written: 0, events: 0, locks: 0, jobs: 0 };
let jobsDone = Promise.withResolvers<void>();
await watch.ready;
await queue.work(
  (job) => {
    // A handler may leave a listener behind.
    job.signal.addEventListener('abort', () => job.data);
    if (++counts.jobs % ROUND.jobs === 0) jobsDone.resolve();
  },
  { concurrency: 4, ttl: '10m' },
);

function times<Result>(count: number, run: (n: number) => Promise<Result>): Promise<Result[]> {
  return Promise.all(Array.from({ length: count }, (_, n) => run(n)));
}

async function write(group: number): Promise<void> {
  const transaction = kv.atomic();
  for (let key = 0; key < ROUND.keys; key++) transaction.set(`keys/${group}/${key}`, VALUE);
  await transaction.commit({ signal });
  counts.written += ROUND.keys;
}

async function runRound(): Promise<void> {
  jobsDone = Promise.withResolvers();
  await Promise.all([
    times(ROUND.transactions, write),
    times(ROUND.locks, (n) => kv.withLock(`locks/${n % 3}`, () => counts.locks++, { signal })),
    times(ROUND.jobs, () => queue.add(VALUE, { signal })),
    jobsDone.promise,
  ]);
  for (; counts.events < counts.written - LAG_EVENTS; counts.events++) await watch.next();
}

const samples = [];
for (const mark of marks.map(Number)) {
  while (counts.events < mark) await runRound();
  samples.push({ ...counts, heapBytes: await heapBytes() });
}
process.stdout.write(JSON.stringify(samples));
