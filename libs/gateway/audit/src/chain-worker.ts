/**
 * The worker thread of a `Chainer`, which links audit records into a hash chain. Each task has
 * newline-separated `entries`, and in `after` the head of the chain so far. The reply has the
 * chained records and the new head.
 */
import { parentPort, workerData } from 'node:worker_threads';
import type { ChainerData, ChainTask } from './chainer.ts';
import { AuditKey, chainRecords } from './record.ts';

const { secret, name } = workerData as ChainerData;
const key = new AuditKey(secret);

parentPort?.on('message', ({ after, entries }: ChainTask) => {
  const { lines, head } = chainRecords(key, name, after, entries.split('\n'));
  parentPort?.postMessage({ lines, head }, [lines.buffer]);
});
