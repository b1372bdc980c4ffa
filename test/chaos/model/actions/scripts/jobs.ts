/** Two jobs pass through every state: one with its caller's id, and one with a generated id. */
import type { FoundJob, Job } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { LOCK_TTLS } from '../coordination.ts';
import type { ScriptScene } from './script.ts';

const ERROR = 'the first run fails';

export async function livesOfJobs({ kv, folder, dice, signal, check }: ScriptScene): Promise<void> {
  const queue = kv.queue<string>('jobs', { prefix: folder });
  const data = folder;
  const { id: own } = await queue.add(data, { id: 'own' });
  const { id: generated } = await queue.add(data);
  const ids = [own, generated].toSorted();
  const getBoth = () => Promise.all(ids.map((id) => queue.get(id)));
  const bothAre = (fields: object) => ids.map((id) => ({ id, data, ...fields }));
  await queue.add(data, { id: 'later', delay: '1d' });
  check('the state of a delayed job', (await queue.get('later'))?.state, 'delayed');
  check('the state of new jobs', await getBoth(), bothAre({ state: 'waiting', attempts: 0 }));
  const { oldestDueMs: _, ...stats } = await queue.stats();
  check('the count of jobs', stats, { waiting: 2, delayed: 1, running: 0, dead: 0, workers: 0 });

  const runs: Promise<FoundJob | undefined>[] = [];
  let isRetried = false;
  let hasWorkerFailed = false;
  const handle = async ({ id }: Job): Promise<void> => {
    runs.push(queue.get(id));
    await Promise.allSettled(runs);
    if (!isRetried) throw new Error(ERROR);
  };
  await using _worker = await queue.work(handle, {
    attempts: 1,
    ttl: LOCK_TTLS.calm,
    onError: (_error, job) => (hasWorkerFailed ||= job === undefined),
  });
  /** Undefined if a request of the worker has failed, which may cost a job its attempt. */
  const untilEnded = async () => {
    let jobs: (FoundJob | undefined)[] = [];
    const haveEnded = async () => {
      jobs = await getBoth();
      const isBusy = jobs.some((it) => it?.state === 'waiting' || it?.state === 'running');
      return !isBusy || hasWorkerFailed || signal.aborted;
    };
    await eventually('the jobs of a script have ended', haveEnded, Infinity);
    return hasWorkerFailed ? undefined : jobs;
  };

  const failed = await untilEnded();
  if (failed === undefined) return;
  check('the state of failed jobs', failed, bothAre({ state: 'dead', attempts: 1, error: ERROR }));
  check('the list of dead jobs', await Array.fromAsync(queue.dead(), ({ id }) => id), ids);
  const [retried, discarded] = dice.oneIn(4) ? [generated, own] : [own, generated];
  isRetried = true;
  check(
    'the end of dead jobs',
    [await queue.discard(discarded), await queue.retry(retried)],
    [true, true],
  );
  const ended = await untilEnded();
  if (ended === undefined) return;
  const remembered = (id: string) =>
    id === own && id === retried ? { state: 'done', id } : undefined;
  check('the state of ended jobs', ended, ids.map(remembered));
  const states = (await Promise.all(runs)).map((job) => job?.state);
  check('the state that each run of a handler saw', states, ['running', 'running', 'running']);
  const { isNew } = await queue.add(data, { id: own, delay: '1d' });
  check('whether the id of an ended job is free', isNew, own === discarded);
}
