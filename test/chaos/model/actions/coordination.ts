/**
 * `transact`, queues, `once` and elections. They write keys of their own choice, so they live in another namespace,
 * which the change log does not cover. Each effect adds 1 to a key of its own, and `callers/job-workers.ts` counts them.
 */
import { isDeepStrictEqual } from 'node:util';
import { type CallOptions, type KvClient, millisecondsOf, type Transaction } from '@kvstore/client';
import type { Caller } from '../callers/caller.ts';
import type { Call } from '../history.ts';
import { SHARED_FOLDER, writes } from '../people.ts';
import { CALM_TIMEOUT_MS } from '../wires/client-wire.ts';
import { CallError } from '../wires/wire.ts';
import { numberedKeys } from './choices.ts';

export interface ModelJob {
  readonly effect: string;
  /** What happens to its first attempt. A job that `returns` puts its effect, and never calls `complete`. */
  readonly fate: (typeof FATES)[number] | 'returns';
  /** The effects of the jobs that follow it under its id. */
  readonly chain?: readonly string[];
}

export const NAMESPACE = 'coordination';
export const EFFECTS = `${SHARED_FOLDER}effects/`;
/** The dense phase is calm. It counts the runs of handlers, so its locks must outlast any stall of a busy machine. */
export const LOCK_TTLS = { calm: '10m', faulty: '3s' } as const;
export type Phase = keyof typeof LOCK_TTLS;

const CALM_FATES = ['succeeds', 'succeeds', 'throws', 'stops its worker'] as const;
const FATES = [...CALM_FATES, 'loses its worker'] as const;
const ACCOUNTS = numberedKeys(`${SHARED_FOLDER}accounts/`, 3);
const RIVALS = 2;

export function queueOf(kv: KvClient, phase: Phase) {
  return kv.queue<ModelJob>(`${phase}-jobs`, { prefix: SHARED_FOLDER });
}

export async function addTo(tx: Transaction, key: string, amount = 1): Promise<void> {
  tx.put(key, ((await tx.get<number>(key))?.value ?? 0) + amount);
}

export async function sumOfAccounts(tx: Transaction): Promise<number> {
  let sum = 0;
  for (const key of ACCOUNTS) sum += (await tx.get<number>(key))?.value ?? 0;
  return sum;
}

/** Each transfer adds a job with the same commit. */
export async function transfers(caller: Caller): Promise<void> {
  await asRivals(async () => {
    const [from = '', to = ''] = caller.dice.shuffled(ACCOUNTS);
    const amount = 1 + caller.dice.below(1_000);
    const [effect, job] = [EFFECTS + caller.nextId(), drawJob(caller)];
    const call = await use(caller, 'transact', (kv, options) =>
      kv.transact(async (tx) => {
        await addTo(tx, from, -amount);
        await addTo(tx, to, amount);
        const sum = await sumOfAccounts(tx);
        if (sum !== 0) caller.report('once', `a transaction saw accounts with the sum ${sum}`);
        await addTo(tx, effect);
        await tx.enqueue(queueOf(kv, phaseOf(caller)), job);
      }, options),
    );
    caller.scene.history.effects.push({ keys: [effect, job.effect], calls: [call] });
    expectRuns(caller, job.effect, runsOf(job), [call]);
    return call;
  });
}

/** One of the rivals adds the job. From then on its id is known, wherever the workers move it. */
export async function addJob(caller: Caller): Promise<void> {
  const drawn = drawJob(caller);
  const job: ModelJob = caller.dice.oneIn(3) ? { ...drawn, fate: 'returns' } : drawn;
  const fields = { id: job.effect, delay: caller.dice.pick([0, 0.2]) };
  let additions = 0;
  const calls = await asRivals(() =>
    use(caller, 'add', async (kv, options) => {
      const { isNew } = await queueOf(kv, phaseOf(caller)).add(job, { ...options, ...fields });
      if (isNew && ++additions > 1) caller.report('once', 'a job was added twice');
    }),
  );
  caller.scene.history.effects.push({ keys: [job.effect], calls });
  expectRuns(caller, job.effect, runsOf(job), calls);
  if (calls.every(({ code }) => code !== 'OK')) return;
  await use(caller, 'queue.get', async (kv, options) => {
    const found = await queueOf(kv, phaseOf(caller)).get(job.effect, options);
    if (found?.state !== 'done' && !isDeepStrictEqual(found?.data, job))
      caller.report('once', `an added job was not found: ${JSON.stringify(found)}`);
  });
}

/** One of the rivals finishes the tick: by `complete`, or because its function returns. */
export async function runOnce(caller: Caller): Promise<void> {
  const tick = caller.nextId();
  const effect = EFFECTS + tick;
  const completes = !caller.dice.oneIn(3);
  const outcomes: boolean[] = [];
  const calls = await asRivals(() =>
    use(caller, 'once', async (kv, options) => {
      const hasFinished = await kv.once(
        'once',
        tick,
        async ({ complete }) => {
          caller.scene.history.countRun(effect);
          if (completes) await complete((tx) => addTo(tx, effect), options);
        },
        { prefix: SHARED_FOLDER, ttl: LOCK_TTLS[phaseOf(caller)], signal: deadlineOf(options) },
      );
      outcomes.push(hasFinished);
    }),
  );
  if (outcomes.length === RIVALS && outcomes.filter(Boolean).length !== 1)
    caller.report('once', `not exactly one rival has finished a tick: ${outcomes.join()}`);
  expectRuns(caller, effect, 1, calls);
  // Any error can follow a completion whose answer was lost.
  if (completes)
    caller.scene.history.effects.push({ keys: [effect], calls, mayOutliveErrors: true });
}

/** The fencing tokens of the writes of leaders never fall. */
export async function lead(caller: Caller): Promise<void> {
  const key = `${SHARED_FOLDER}last-leader`;
  const id = caller.nextId();
  const calls = await asRivals(() =>
    use(caller, 'lead', async (kv, options) => {
      const signal = deadlineOf(options);
      await kv.elect(`${SHARED_FOLDER}leader`).lead(
        async (leadership) => {
          caller.scene.history.countRun(id);
          const last = await kv.transact(async (tx) => {
            tx.holding(leadership);
            const entry = await tx.get<number>(key);
            tx.put(key, leadership.revision);
            return entry?.value ?? 0;
          }, options);
          if (last >= leadership.revision) caller.report('once', 'a former leader has written');
        },
        { ttl: LOCK_TTLS[phaseOf(caller)], signal, onError: () => undefined },
      );
      signal.throwIfAborted();
    }),
  );
  expectRuns(caller, id, RIVALS, calls);
}

export function phaseOf({ focus }: Caller): Phase {
  return focus === undefined ? 'faulty' : 'calm';
}

export function drawJob(caller: Caller): ModelJob {
  const fate = caller.dice.pick(phaseOf(caller) === 'calm' ? CALM_FATES : FATES);
  return { effect: EFFECTS + caller.nextId(), fate };
}

export function runsOf({ fate }: ModelJob): number {
  return fate === 'throws' ? 2 : 1;
}

export function expectRuns(
  caller: Caller,
  id: string,
  expectedRuns: number,
  calls: readonly Call[],
): void {
  if (phaseOf(caller) === 'calm') caller.scene.history.handlers.push({ id, expectedRuns, calls });
}

export function asRivals<Result>(act: () => Promise<Result>): Promise<Result[]> {
  return Promise.all(Array.from({ length: RIVALS }, act));
}

export async function use(
  caller: Caller,
  name: string,
  run: (kv: KvClient, options: CallOptions) => Promise<unknown>,
): Promise<Call> {
  const needs = [writes(SHARED_FOLDER)];
  const intent = { name, request: {}, needs, answerCodes: ['CONDITION_FAILED', 'LEASE_NOT_FOUND'] };
  return (await caller.use(intent, (kv, options) => run(kv.namespace(NAMESPACE), options))).call;
}

/** For the calls that wait without a timeout. */
function deadlineOf({ timeout }: CallOptions): AbortSignal {
  const controller = new AbortController();
  const abort = () => controller.abort(new CallError('DEADLINE_EXCEEDED', 'the caller gave up'));
  setTimeout(abort, timeout ? millisecondsOf(timeout) : CALM_TIMEOUT_MS).unref();
  return controller.signal;
}
