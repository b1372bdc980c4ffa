/** The workers of a phase's queue, and the count of all effects at the end of a seed. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Job, KvClient, QueueWorker } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import {
  addTo,
  EFFECTS,
  LOCK_TTLS,
  type ModelJob,
  NAMESPACE,
  type Phase,
  queueOf,
  sumOfAccounts,
} from '../actions/coordination.ts';
import { SHARED_FOLDER, writes } from '../people.ts';
import { countViolations, removalViolations } from '../rules/counted-effects.ts';
import { CALM_TIMEOUT_MS, type ClientWire } from '../wires/client-wire.ts';
import type { Caller } from './caller.ts';

const OPTIONS = { concurrency: 4, attempts: 100, backoff: '10ms' } as const;
/** A job that has lost its worker goes on for so long that it usually meets its next attempt. */
const LOST_JOB_MS = 1_000;
/** A token function that hangs can hold up a worker for a timeout, and then its next start. */
const DRAIN_MS_MAX = 3 * CALM_TIMEOUT_MS;

/** Workers that are not stopped end with the clients of their callers. */
export class JobWorkers {
  readonly #callers: readonly Caller[];
  readonly #phase: Phase;
  readonly #workers = new Set<QueueWorker>();
  readonly #replacements: Promise<unknown>[] = [];
  #lastError: unknown;

  constructor(callers: readonly Caller[], phase: Phase) {
    this.#callers = callers.filter(
      ({ client, scene, person }) => client && scene.rights.allows(person, writes(SHARED_FOLDER)),
    );
    this.#phase = phase;
  }

  /** The callers that have workers. */
  get callers(): readonly Caller[] {
    return this.#callers;
  }

  async start(): Promise<void> {
    for (const caller of this.#callers) await this.#startWorker(caller);
  }

  async stop(): Promise<void> {
    await Promise.all(this.#replacements);
    await Promise.all(Array.from(this.#workers, (worker) => worker.stop()));
  }

  untilDrained(): Promise<void> {
    return withClient(this.#callers[0]!, (kv) =>
      eventually(
        () => `all jobs are done: ${String(this.#lastError)}`,
        async () =>
          Object.values(await queueOf(kv, this.#phase).counts()).every((count) => count === 0),
        DRAIN_MS_MAX,
      ),
    );
  }

  /** Covers the effects of all phases. */
  async checkEffects(): Promise<void> {
    await this.untilDrained();
    const caller = this.#callers[0]!;
    await withClient(caller, async (kv) => {
      const counts = new Map<string, number>();
      for await (const { key, value } of kv.list<number>(EFFECTS)) counts.set(key, value);
      const { effects, violations } = caller.scene.history;
      violations.push(...countViolations(effects, counts));
      violations.push(...removalViolations(caller.scene.history, counts));
      const sum = await kv.transact(sumOfAccounts);
      if (sum !== 0) caller.report('once', `the accounts have the sum ${sum}`);
    });
  }

  async #startWorker(caller: Caller): Promise<void> {
    const phase = this.#phase;
    const onError = (error: unknown) => (this.#lastError = error);
    const options = { ...OPTIONS, ttl: LOCK_TTLS[phase], onError };
    let worker: QueueWorker | undefined = undefined;
    worker = await withClient(caller, (kv) =>
      queueOf(kv, phase).work((job) => {
        caller.scene.history.countRun(job.data.effect);
        if (job.data.fate === 'stops its worker' && worker && this.#workers.delete(worker))
          this.#replacements.push(this.#replace(worker, caller));
        return handle(kv, phase, job);
      }, options),
    );
    this.#workers.add(worker);
  }

  /** As in a rolling deploy, the old worker stays if the new one cannot start. */
  async #replace(worker: QueueWorker, caller: Caller): Promise<void> {
    try {
      await this.#startWorker(caller);
      await worker.stop();
    } catch (error) {
      this.#lastError = error;
      this.#workers.add(worker);
    }
  }
}

async function handle(
  kv: KvClient,
  phase: Phase,
  { id, data, attempt, complete }: Job<ModelJob>,
): Promise<void> {
  if (data.fate === 'returns') return void (await kv.put(data.effect, 1));
  const fate = attempt === 1 ? data.fate : 'succeeds';
  if (fate === 'throws') throw new Error('the first attempt fails');
  if (fate === 'loses its worker') {
    await kv.deleteRange(`${queueOf(kv, phase).folder}workers/`);
    await sleep(LOST_JOB_MS);
  }
  const [effect, ...chain] = data.chain ?? [];
  await complete(async (tx) => {
    await addTo(tx, data.effect);
    if (effect !== undefined)
      await tx.enqueue(queueOf(kv, phase), { ...data, effect, chain }, { id, remember: 0 });
  });
}

export function withClient<Result>(
  caller: Caller,
  run: (kv: KvClient) => Promise<Result>,
): Promise<Result> {
  return (caller.wire as ClientWire).use(CALM_TIMEOUT_MS, (kv) => run(kv.namespace(NAMESPACE)));
}
