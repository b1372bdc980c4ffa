/** Logs numbered lines from two threads until SIGTERM, and rotates the log that its argument names. */
import { once } from 'node:events';
import { writeSync } from 'node:fs';
import { isMainThread, parentPort, Worker } from 'node:worker_threads';
import { crash } from '@kvstore/std';
import { rotateOwnLog } from './log-rotation.ts';
import { KvLogger } from './logger.ts';

if (isMainThread) {
  rotateOwnLog(process.argv[2] as string, { bytes: 20_000, files: 200, checkMs: 5 }).catch(crash);
  const worker = new Worker(import.meta.filename);
  process.on('SIGTERM', () => {
    writeSync(2, 'last words\n');
    process.exit(0);
  });
  await once(worker, 'message');
}
const log = new KvLogger('info');
let number = 0;
setInterval(() => {
  for (let i = 0; i < 50; i++) log.event('info', `${isMainThread ? 'main' : 'worker'} ${number++}`);
  parentPort?.postMessage('logging', []);
}, 1);
