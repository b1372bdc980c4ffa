/**
 * Active-active replication in a gateway: pulls the peer region's writes for each active-active
 * namespace. The writes arrive in pages. A page consists of parts, and each part is applied as one
 * numbered step. The gateway that made the last step keeps pulling, and another gateway takes over
 * if the steps stop. If two try at once, the state machine refuses one of them.
 *
 * Whether it pulls or not, every gateway also polls the state of these namespaces, for its status,
 * metrics and log.
 *
 * Invariant: a page is fetched only after the previous step is applied, and the first step that
 * fails ends the pull. After a step that is applied only in part, the pull starts over at the
 * stored cursor. So pages are applied in the order in which the peer has read them.
 *
 * The order matters because pages also carry the peer's acknowledgements of local writes, and only
 * unacknowledged writes are checked for conflicts. Suppose that page 1 has the peer's write of a
 * key, and page 2 acknowledges a newer local write of that key. If page 2 were applied first, the
 * older write in page 1 would cause no conflict, and would overwrite the newer one.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { ActiveNamespace, ActiveReadResponse, Draft } from '@kvstore/api';
import type { QueryOptions } from '@kvstore/cluster-client';
import { FailureException, isFailure, orThrow } from '@kvstore/contract';
import type { MetricRegistry } from '@kvstore/metrics';
import { requireStoreId } from '@kvstore/service';
import { type ActiveState } from '@kvstore/state-machine';
import type { MirrorLink } from '../mirror/link.ts';
import { ask, refuse } from '../mirror/store.ts';
import type { CopyTurnParts } from '../mirror/turn.ts';
import { readActiveNamespace } from './admin.ts';
import { change } from './change.ts';
import { ClockSkew } from './clock-skew.ts';
import { activeDocument, REJOIN_REMEDY, whyStopped } from './document.ts';
import { positionText } from './source.ts';

interface ExchangeDependencies extends Pick<CopyTurnParts, 'client' | 'log'> {
  readonly link: MirrorLink;
  readonly gateway: string;
  readonly metrics: MetricRegistry;
}

interface ObservedState {
  readonly state: ActiveState;
  /** The log time at which this gateway first saw the namespace. */
  readonly firstSeenAt: number;
  /** The timestamp (`performance.now()`) at which this gateway first saw the current step. */
  readonly stepSeenAtMs: number;
}

/**
 * The time without a step after which another gateway takes over. Also the timeout of a request to
 * the peer.
 */
const SILENT_MS = 5_000;
/** The pause before a pull that has ended may start again. Also the timeout of a poll's query. */
const RETRY_MS = 500;
/**
 * The pause after a page that has emptied the peer's backlog. It batches writes, because each page
 * has a fixed overhead.
 */
const BATCH_DELAY_MS = 25;
/** The `syncedAt` of a step after which the peer has more to send. */
const NOT_IN_SYNC = 0;
const PROBLEM_LENGTH_MAX = 1_000;
const EVENTUAL: QueryOptions = { consistency: { kind: 'eventual' }, minRevision: undefined };
const ALL_NAMESPACES_QUERY = { kind: 'active', namespace: '', after: undefined } as const;

export class Exchange {
  readonly skew: ClockSkew;
  readonly #dependencies: ExchangeDependencies;
  readonly #signal: AbortSignal;
  readonly #conflictCounter: ReturnType<MetricRegistry['counter']>;
  readonly #runningPulls = new Map<string, Promise<void>>();
  #observed: readonly ObservedState[] = [];

  constructor(dependencies: ExchangeDependencies, signal: AbortSignal) {
    this.#dependencies = dependencies;
    const { metrics, log } = dependencies;
    this.#signal = signal;
    this.skew = new ClockSkew(metrics, log);
    this.#conflictCounter = metrics.counter(
      'kvstore_gateway_active_conflicts_total',
      'Writes of the other region that conflicted with an unacknowledged write of the same key. Every gateway reports the full count.',
    );
    metrics.gauge(
      'kvstore_gateway_active_backlog_keys',
      'Keys of active-active namespaces whose last write the other region has not acknowledged.',
      () => this.#observed.reduce((sum, { state }) => sum + state.backlog, 0),
    );
  }

  /** The active-active namespaces as of the last `poll`. */
  get documents(): readonly Draft<ActiveNamespace>[] {
    return this.#observed.map(({ state }) =>
      activeDocument(state, this.#dependencies.client.logTimeMs, this.skew.warning),
    );
  }

  /** Reads the current status of the active-active namespaces. Throws `FailureException`. */
  async readDocuments(): Promise<readonly Draft<ActiveNamespace>[]> {
    if (!this.#isSupported) return [];
    const { states } = await ask(this.#dependencies.client, ALL_NAMESPACES_QUERY);
    return states.map((state) =>
      activeDocument(state, this.#dependencies.client.logTimeMs, this.skew.warning),
    );
  }

  /** Whether the namespace was active-active at the last `poll`. */
  has(namespace: string): boolean {
    return this.#observed.some(({ state }) => state.namespace === namespace);
  }

  /** The id of each namespace's peer region. */
  get peers(): readonly string[] {
    return this.#observed.map(({ state }) => state.peer);
  }

  /**
   * The replication lag of the namespace that lags most, or 0 without active-active namespaces. A
   * namespace that has never been in sync counts from `firstSeenAt`.
   */
  get ageMs(): number {
    const { logTimeMs } = this.#dependencies.client;
    const ages = this.#observed.map(
      ({ state, firstSeenAt }) => logTimeMs - (state.syncedAt || firstSeenAt),
    );
    return Math.max(0, ...ages);
  }

  /**
   * Reads the state of each namespace, and starts the pulls that are due. A state's `holder` is the
   * gateway that made the last step, or empty if there is none.
   */
  async poll(mayPull: boolean): Promise<void> {
    const { client, gateway, log } = this.#dependencies;
    if (!this.#isSupported) return;
    const found = await client.query(ALL_NAMESPACES_QUERY, EVENTUAL, RETRY_MS);
    if (isFailure(found) || this.#signal.aborted) return;
    this.#observed = found.result.states.map((state) => this.#observe(state));
    if (!mayPull) return;
    for (const { state, stepSeenAtMs } of this.#observed) {
      const { namespace, phase, holder } = state;
      const mayTakeNextStep =
        holder === '' || holder === gateway || performance.now() - stepSeenAtMs > SILENT_MS;
      if (phase !== 'running' || !mayTakeNextStep || this.#runningPulls.has(namespace)) continue;
      const pull = this.#pull(namespace)
        .catch((error: unknown) => {
          // An expected failure needs no handling, because the next pull resumes at the stored
          // cursor.
          if (error instanceof FailureException) return;
          log.event('error', `the exchange of ${namespace} has failed`, { err: error });
        })
        .then(() => this.#pause(RETRY_MS))
        .finally(() => this.#runningPulls.delete(namespace));
      this.#runningPulls.set(namespace, pull);
    }
  }

  /** Resolves when the pulls have ended. Abort the signal first. */
  async waitUntilStopped(): Promise<void> {
    await Promise.all(this.#runningPulls.values());
  }

  /** An edge only copies a key range from its peer. */
  get #isSupported(): boolean {
    return this.#dependencies.link.edge === undefined;
  }

  #logProblemChange(previous: ObservedState | undefined, state: ActiveState): void {
    const { namespace } = state;
    const oldProblem = previous && problemOf(previous.state);
    const newProblem = problemOf(state);
    if (newProblem && !oldProblem)
      this.#dependencies.log.event(
        'warn',
        `the active-active namespace ${namespace} is not replicating: ${newProblem}`,
      );
    if (oldProblem && !newProblem)
      this.#dependencies.log.event(
        'info',
        `the active-active namespace ${namespace} is replicating again`,
      );
  }

  #observe(state: ActiveState): ObservedState {
    // Here `epoch` is a random id that a namespace gets each time it is made active-active. It is
    // unrelated to the archive's epoch.
    const previous = this.#observed.find((each) => each.state.epoch === state.epoch);
    this.#logProblemChange(previous, state);
    if (previous === undefined)
      return {
        state,
        firstSeenAt: this.#dependencies.client.logTimeMs,
        stepSeenAtMs: performance.now(),
      };
    // Ignore a stale state: this storage may lag behind the one that answered the previous poll.
    if (state.step < previous.state.step) return previous;
    this.#conflictCounter.add(state.conflicts - previous.state.conflicts);
    const stepSeenAtMs =
      state.step === previous.state.step ? previous.stepSeenAtMs : performance.now();
    return { ...previous, state, stepSeenAtMs };
  }

  /** Starts over whenever the state machine's work limit has cut a step short. */
  async #pull(namespace: string): Promise<void> {
    let outcome = await this.#pullFromCursor(namespace);
    while (outcome === 'cut-short') outcome = await this.#pullFromCursor(namespace);
  }

  /**
   * Fetches and applies pages, starting at the stored cursor, until the signal is aborted or a
   * fetch or a step fails. A failed fetch or a refused part is stored in the namespace's state as
   * its `problem`. The next successful step clears that problem.
   *
   * Returns `cut-short` if the state machine reached its work limit and applied only the first
   * writes of a part.
   */
  async #pullFromCursor(namespace: string): Promise<'cut-short' | void> {
    const { client, gateway: holder } = this.#dependencies;
    const state = await readActiveNamespace(client, namespace);
    if (state?.phase !== 'running') return;
    let { step, problem: storedProblem } = state;
    const storeProblem = async (why: string): Promise<void> => {
      const problem = why.slice(0, PROBLEM_LENGTH_MAX);
      if (problem === storedProblem || this.#signal.aborted) return;
      await change(client, namespace, { kind: 'report', step, holder, problem });
    };
    let position = positionText(state.cursor);
    while (!this.#signal.aborted) {
      const askedAt = client.logTimeMs;
      const askedWallMs = Date.now();
      const page = await this.#fetch(state, position).catch(failureOf);
      if (isFailure(page)) return storeProblem(page.detail);
      if (page.time !== undefined) this.skew.measure(askedWallMs, page.time);
      for (const [n, text] of page.parts.entries()) {
        // After the last part of the peer's last page, this region is in sync as of `askedAt`.
        const isLastOfAll = n === page.parts.length - 1 && !page.more;
        const syncedAt = isLastOfAll ? askedAt : NOT_IN_SYNC;
        const part = Buffer.from(text, 'base64');
        const action = { kind: 'merge', step, holder, isFirst: n === 0, syncedAt, part } as const;
        const nextStepOrFailure = await change(client, namespace, action).catch(failureOf);
        if (typeof nextStepOrFailure !== 'number') {
          const { code, detail } = nextStepOrFailure;
          const isPartRefused = code === 'CONDITION_FAILED';
          // Other failures, such as another gateway making this step first, only end this pull.
          return isPartRefused ? storeProblem(`${detail} ${REJOIN_REMEDY}`) : undefined;
        }
        step += 1;
        // The state machine signals a partially applied part by skipping a step number.
        if (nextStepOrFailure !== step) return 'cut-short';
        storedProblem = '';
      }
      position = page.next;
      if (!page.more) await this.#pause(BATCH_DELAY_MS);
    }
  }

  async #fetch({ namespace, peer }: ActiveState, position: string) {
    const { client, link } = this.#dependencies;
    const fields = { namespace, cluster: requireStoreId(client), if_cluster: peer, position };
    const {
      parts,
      next,
      more,
      time_ms: time,
    } = orThrow(
      await link.peer.call<Partial<ActiveReadResponse>>(
        'GET',
        '/active/page',
        fields,
        SILENT_MS,
        this.#signal,
      ),
    );
    if (!parts?.length || !next) refuse('wrong-peer', 'The peer does not appear to be a KVStore.');
    return { parts, next, more, time };
  }

  #pause(ms: number): Promise<void> {
    return delay(ms, undefined, { signal: this.#signal }).catch(() => undefined);
  }
}

function problemOf(state: ActiveState): string {
  return whyStopped(state) ?? state.problem;
}

function failureOf(error: unknown) {
  if (error instanceof FailureException) return error.failure;
  throw error;
}
