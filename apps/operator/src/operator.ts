/**
 * The control loop for one KVStoreCluster. The loop polls, because most of what it waits for
 * happens in the store, which a Kubernetes watch cannot observe.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { isDeepStrictEqual } from 'node:util';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { ChartResources } from './chart-resources.ts';
import type { KubernetesApi } from './kubernetes-api.ts';
import type { Step } from './next-step.ts';
import { waiting } from './observation.ts';
import { ConflictError, messageOf, reconcile, type Store } from './reconcile.ts';
import { describeStep, type KvStoreCluster, statusOf } from './status.ts';

const DONE_PAUSE_MS = 3_000;
const WAIT_PAUSE_MS = 1_000;
const ACTION_PAUSE_MS = 100;

export class Operator {
  readonly #name: string;
  readonly #api: KubernetesApi;
  readonly #store: Store;
  readonly #log: EventLog;
  #lastLoggedMessage = '';

  constructor(name: string, api: KubernetesApi, store: Store, log: EventLog) {
    this.#name = name;
    this.#api = api;
    this.#store = store;
    this.#log = log;
  }

  /** Runs forever. The process can safely be killed at any point. */
  async run(): Promise<never> {
    for (;;) {
      // A conflict is not an error: a Kubernetes object has changed, and the next round reads it.
      const step = await this.#runRound().catch((error: unknown) =>
        error instanceof ConflictError
          ? undefined
          : this.#report(waiting('RequestFailed', messageOf(error))),
      );
      await sleep(pauseMsAfter(step));
    }
  }

  /**
   * Takes one step toward the spec, updates the resource's status, and returns the step. If a
   * Kubernetes object has changed during the round, returns undefined or throws `ConflictError`.
   * The next round then reads the new state.
   */
  async #runRound(): Promise<Step | undefined> {
    const cluster = await this.#api.get<KvStoreCluster>('kvstoreclusters', this.#name);
    if (cluster === undefined) {
      throw new Error(
        `There is no KVStoreCluster ${this.#name}. Check --name and --namespace, or install the chart with operator.enabled.`,
      );
    }
    const { metadata, spec } = cluster;
    const round = await reconcile(
      spec,
      new ChartResources(this.#api, spec.statefulSet),
      this.#store,
    );
    if (round === undefined) return undefined;
    this.#report(round.step);
    const status = statusOf(cluster, round, new Date());
    if (!isDeepStrictEqual(status, cluster.status)) {
      await this.#api.patch('kvstoreclusters', `${this.#name}/status`, metadata.resourceVersion, {
        status,
      });
    }
    return round.step;
  }

  /** Logs the step, unless that would repeat the previous line. */
  #report(step: Step): Step {
    const message = describeStep(step);
    if (message === this.#lastLoggedMessage) return step;
    this.#lastLoggedMessage = message;
    if (step.kind === 'wait')
      this.#log.event(step.reason === 'Progressing' ? 'info' : 'warn', message, {
        code: step.reason,
      });
    else if (step.kind === 'done') this.#log.event('info', message);
    else this.#log.event('info', message, { operation: step.kind });
    return step;
  }
}

/** `step` is undefined after a round that ended in a conflict. */
function pauseMsAfter(step: Step | undefined): number {
  if (step === undefined || step.kind === 'wait') return WAIT_PAUSE_MS;
  return step.kind === 'done' ? DONE_PAUSE_MS : ACTION_PAUSE_MS;
}
