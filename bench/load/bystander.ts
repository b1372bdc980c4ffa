/**
 * A thread that sends a small put every 20 ms, whether or not earlier ones were answered. It answers
 * `start` at once, and `stop` with the times of the puts in between.
 */
import { parentPort, workerData } from 'node:worker_threads';

const PERIOD_MS = 20;
const url = `${workerData as string}/api/v1/keys/bystander?timeout=60s`;
let puts: Promise<number>[] = [];
let timer: NodeJS.Timeout | undefined;

/** A put that fails counts as endless. */
async function timePut(): Promise<number> {
  const beganMs = performance.now();
  const response = await fetch(url, { method: 'PUT', body: 'v' });
  await response.arrayBuffer();
  return response.ok ? performance.now() - beganMs : Infinity;
}

function send(): void {
  puts.push(timePut().catch(() => Infinity));
}

parentPort?.on('message', async (message: 'start' | 'stop') => {
  clearInterval(timer);
  const times = await Promise.all(puts);
  puts = [];
  if (message === 'start') {
    timer = setInterval(send, PERIOD_MS);
    send();
  }
  parentPort?.postMessage(times, []);
});
