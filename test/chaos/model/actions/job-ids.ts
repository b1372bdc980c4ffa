/** Jobs that are removed or moved while workers take them, and chains of jobs under one id. */
import type { CallOptions, KvClient } from '@kvstore/client';
import type { Caller } from '../callers/caller.ts';
import { SHARED_FOLDER, writes } from '../people.ts';
import { isUnknown } from '../wires/wire.ts';
import {
  asRivals,
  drawJob,
  EFFECTS,
  expectRuns,
  type ModelJob,
  phaseOf,
  queueOf,
  runsOf,
  use,
} from './coordination.ts';

/** In seconds. Most jobs come due about when their removal arrives. */
const DELAYS = [0, 0, 0.02, 0.2];
const SUCCESSORS = 2;

export async function removeJob(caller: Caller): Promise<void> {
  if (!mayRemove(caller)) return;
  const { history } = caller.scene;
  const job = drawJob(caller);
  const { effect } = job;
  const addition = await add(caller, job);
  /** For each rival that has removed the job, how often it had been claimed. */
  const claims: number[] = [];
  const removeAlone = async (kv: KvClient, options: CallOptions): Promise<void> => {
    if (!(await queueOf(kv, phaseOf(caller)).remove(effect, options))) return;
    // Under faults, the handler of an earlier claim may start only now.
    claims.push(phaseOf(caller) === 'calm' ? (history.runs.get(effect) ?? 0) : Infinity);
  };
  const getAndRemove = async (kv: KvClient, options: CallOptions): Promise<void> => {
    const queue = queueOf(kv, phaseOf(caller));
    const [found, isRemoved] = await kv.transact(
      (tx) => Promise.all([tx.getJob(queue, effect), tx.removeJob(queue, effect)]),
      options,
    );
    const waits = found?.state === 'waiting' || found?.state === 'delayed';
    if (waits !== isRemoved)
      caller.report('once', `remove said ${isRemoved} of a job that was ${found?.state}`);
    if (waits) claims.push(found.attempts);
  };
  const calls = await asRivals(() =>
    use(caller, 'remove', caller.dice.pick([removeAlone, getAndRemove])),
  );
  if (claims.length > 1) caller.report('once', 'a job was removed twice');
  if (claims.length > 0) history.removals.push({ effect, claims: Math.min(...claims), calls });
  else if (calls.some(({ code }) => isUnknown(code)))
    history.effects.push({ keys: [effect], calls: calls.filter(({ code }) => isUnknown(code)) });
  else history.effects.push({ keys: [effect], calls: [addition] });
}

/** Whether or not a worker is first, the job is completed once. */
export async function moveJob(caller: Caller): Promise<void> {
  if (!mayRemove(caller)) return;
  const job = drawJob(caller);
  const addition = await add(caller, job);
  const fields = { id: job.effect, delay: caller.dice.pick(DELAYS) };
  await asRivals(() =>
    use(caller, 'move', (kv, options) =>
      kv.transact(async (tx) => {
        const queue = queueOf(kv, phaseOf(caller));
        if (await tx.removeJob(queue, job.effect)) await tx.enqueue(queue, job, fields);
      }, options),
    ),
  );
  caller.scene.history.effects.push({ keys: [job.effect], calls: [addition] });
}

export async function chainJobs(caller: Caller): Promise<void> {
  const chain = Array.from({ length: SUCCESSORS }, () => EFFECTS + caller.nextId());
  const job = { ...drawJob(caller), chain };
  const calls = [await add(caller, job, { remember: 0 })];
  const keys = [job.effect, ...chain];
  caller.scene.history.effects.push({ keys, calls });
  for (const key of keys) expectRuns(caller, key, runsOf(job), calls);
}

/** A removal that finds no job only reads, so it would also succeed for a person who may not write. */
function mayRemove(caller: Caller): boolean {
  return caller.scene.rights.allows(caller.person, writes(SHARED_FOLDER));
}

function add(caller: Caller, job: ModelJob, more?: { readonly remember: number }) {
  const fields = { id: job.effect, delay: caller.dice.pick(DELAYS), ...more };
  return use(caller, 'add', (kv, options) =>
    queueOf(kv, phaseOf(caller)).add(job, { ...options, ...fields }),
  );
}
