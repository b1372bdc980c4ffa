/** The worker thread of a `Chainer`. Replies to each task with the chained records. */
import { parentPort, workerData } from 'node:worker_threads';
import type { ChainerData, ChainTask } from './chainer.ts';
import { AuditKey, chainRecords } from './record.ts';

const { secret, name } = workerData as ChainerData;
const key = new AuditKey(secret);

parentPort?.on('message', ({ after, entries }: ChainTask) => {
  const { lines, head } = chainRecords(key, name, after, entries.split('\n'));
  parentPort?.postMessage({ lines, head }, [lines.buffer]);
});
