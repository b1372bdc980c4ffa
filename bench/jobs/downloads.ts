/** What one slow worker downloads for each job, with headers. Sleeping workers do not disturb each other, so all run at once. */
import { randomBytes, randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import { startCountingProxy } from '../../test/support/counting-proxy.ts';
import type { JobResult } from './page.ts';
import type { QueueSystem } from './queues.ts';

const JOB_BYTES = [200, 2_000, 20_000];
const BACKLOG = 400;
const JOB_MS = 600;
const MEASURED_JOBS = 24;

export function measureDownloads(systems: readonly QueueSystem[]): Promise<JobResult[]> {
  return Promise.all(
    JOB_BYTES.map(async (bytes) => ({
      work: `bytes downloaded for a slow job of ${bytes.toLocaleString('en-US')}`,
      medians: await Promise.all(systems.map((system) => bytesPerJob(system, bytes))),
    })),
  );
}

async function bytesPerJob(system: QueueSystem, bytes: number): Promise<number> {
  const queue = system.open(randomUUID());
  const drawJob = () => ({ text: randomBytes(bytes / 2).toString('hex') });
  await queue.add(Array.from({ length: BACKLOG }, drawJob));
  using proxy = await startCountingProxy(system.address);
  const downloaded = Promise.withResolvers<number>();
  let finished = 0;
  const onJob = async (): Promise<void> => {
    await sleep(JOB_MS);
    if (++finished === MEASURED_JOBS) downloaded.resolve(proxy.downloadedBytes);
  };
  const stop = await queue.work(1, onJob, proxy.url);
  const total = await downloaded.promise;
  await stop();
  await queue.close();
  return Math.round(total / MEASURED_JOBS);
}
