/**
 * Runs a gateway's part of the replication between regions (a `Follower` is not a Raft follower).
 * The gateway polls the store's role twice a second, and does the work for that role.
 *
 * In a mirror (a standby or an edge), the gateway claims the job of copying the source. The store
 * grants that job to one gateway at a time, and only a node's main thread copies. In a primary or a
 * demoted store, the gateway watches the other region with the `PeerMonitor`.
 *
 * A "turn" lasts from one claim or role change to the next, and a `CopyTurn` object does the
 * copying for one turn. A "step" is one write of the copying gateway within its turn.
 *
 * An active-active namespace accepts writes in both regions, which are then both primaries. Each
 * poll also drives the `Exchange`, which replicates such namespaces.
 *
 * A gateway that is configured for an edge first turns its new store into one (`prepareEdge`).
 *
 * Every gateway thread has a `Follower`, which polls, and reports the role, lag and problems for
 * the status, health checks and metrics. Most public members serve that purpose.
 */
import { setTimeout as delay } from 'node:timers/promises';
import type { Draft, Mirror, ReplyOf } from '@kvstore/api';
import { isStoreFull, type QueryOptions } from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import { type GatewayThread, StartError, type ThreadChannel } from '@kvstore/lifecycle';
import type { MetricRegistry } from '@kvstore/metrics';
import { requireStoreId } from '@kvstore/service';
import { MIRROR_ROLES, type MirrorState } from '@kvstore/state-machine';
import { decodeUtf8, encodeUtf8, revision } from '@kvstore/std';
import { lowestStandbyCursor } from '../../../feed/api/index.ts';
import { Exchange } from '../active/exchange.ts';
import { commonRevisionOf } from './divergence.ts';
import { standbyWarnings } from '../source/standby-warnings.ts';
import { ageMsOf, isMirror, lagOf, mirrorDocument, withWarnings } from './document.ts';
import type { MirrorLink } from './link.ts';
import { moveEdge } from './move-edge.ts';
import { PeerMonitor } from './peer-monitor.ts';
import { writeMirrorAction, follow, isIncomplete, readMirrorState } from './roles.ts';
import { sharedRevision } from './shared-revision.ts';
import { ask, catchFailure, TIMEOUT_MS } from './store.ts';
import { CopyTurn, type CopyTurnParts } from './turn.ts';

export interface FollowerParts extends Pick<CopyTurnParts, 'client' | 'log'> {
  /**
   * The configured link to the other region. `link.edge` is set if this gateway is configured for
   * an edge, whatever role the store currently has.
   */
  readonly link: MirrorLink;
  readonly gateway: string;
  readonly metrics: MetricRegistry;
  readonly hasWitness?: boolean;
  readonly thread?: GatewayThread | undefined;
}

/** Status that only the copying thread knows. */
interface CopyReport {
  readonly problem: string;
  readonly skewMs: number;
}

const MAIN_THREAD = 0;
const NO_PROBLEM = '';
const DISK_FULL = 'The disk of this store is full. `kvstore status` says how to make room.';
const POLL_MS = 500;
/**
 * The claim's holder writes every two seconds. Another gateway tries to take over an unexpired
 * claim only after this long without a write.
 */
const CLAIM_IDLE_MS = 3_000;
/** An eventual read does not wake an idle leader. */
const EVENTUAL: QueryOptions = { consistency: { kind: 'eventual' }, minRevision: undefined };

export class Follower {
  /** Exchanges the writes of active-active namespaces. */
  readonly activeExchange: Exchange;
  readonly monitor: PeerMonitor;
  readonly #parts: FollowerParts;
  /** The channel to the main thread, which does the copying. Undefined in the main thread. */
  readonly #channelToMainThread: ThreadChannel<undefined, CopyReport> | undefined;
  readonly #stopController = new AbortController();
  #state: MirrorState | undefined;
  /** When this gateway last saw the turn or the step change. */
  #lastProgressMs = 0;
  /** When this gateway saw the role change. */
  #roleChangedMs: number | undefined;
  #copyTurn: CopyTurn | undefined;
  #roleWork: Promise<void> | undefined;
  #pollLoopDone: Promise<void> | undefined;
  /** Why this gateway cannot copy, if the reason cannot be stored as `MirrorState.problem`. */
  #localProblem: string = NO_PROBLEM;
  #hasPolled = false;
  /**
   * After a forced promotion: the last revision that this store shares with its former source. Read
   * once per turn.
   */
  #cachedSharedRevision: { readonly turn: number; readonly revision: number } | undefined;

  constructor(parts: FollowerParts) {
    this.#parts = parts;
    this.activeExchange = new Exchange(parts, this.#stopController.signal);
    // The callback tells the monitor whether any namespace is active-active, in which case two
    // primaries are expected.
    this.monitor = new PeerMonitor(
      parts,
      this.#stopController.signal,
      () => this.activeExchange.documents.length > 0,
    );
    const { thread } = parts;
    // Every thread opens the channel. The main thread answers on it with this callback, and the
    // other threads ask.
    const reportChannel = thread?.channel<undefined, CopyReport>('mirror', () => ({
      problem: this.#localProblem,
      skewMs: this.activeExchange.skew.currentMs,
    }));
    this.#channelToMainThread = thread?.index === MAIN_THREAD ? undefined : reportChannel;
    this.#registerMetrics(parts.metrics);
  }

  #registerMetrics(metrics: MetricRegistry): void {
    metrics.gauge(
      'kvstore_gateway_mirror_two_primaries',
      '1 if both regions are primaries, or one was set up again and does not follow the other. 0 with active-active.',
      () => this.#state && Number(this.alarm !== undefined),
    );
    metrics.observe('gauge', 'kvstore_gateway_mirror_role', '1 for the store’s current role.', () =>
      MIRROR_ROLES.map((role) => ({
        value: Number(this.#state?.role === role),
        labels: { role },
      })),
    );
    const addMirrorGauge = (
      name: string,
      help: string,
      read: (state: MirrorState) => number,
    ): void =>
      metrics.gauge(
        `kvstore_gateway_mirror_${name}`,
        `${help} 0 unless the store is a mirror.`,
        () => {
          const state = this.#state;
          if (state === undefined) return undefined;
          return isMirror(state) ? read(this.withProblem(state)) : 0;
        },
      );
    addMirrorGauge('lag_revisions', 'Known revisions of the source that are not copied.', lagOf);
    metrics.gauge(
      'kvstore_gateway_mirror_age_seconds',
      'Time since a mirror last had all writes of its source, or since it became a mirror. For other roles: the highest age of an active-active namespace, or 0.',
      () => {
        const state = this.#state;
        if (state === undefined) return undefined;
        if (!isMirror(state)) return this.activeExchange.ageMs / 1_000;
        const { logTimeMs } = this.#parts.client;
        return (ageMsOf(state, logTimeMs) ?? Math.max(logTimeMs - state.changedAt, 0)) / 1_000;
      },
    );
    addMirrorGauge('failing', '1 while the mirror cannot copy its source.', ({ problem }) =>
      Number(problem !== NO_PROBLEM),
    );
  }

  /** The mirror state as last read from a storage, normally less than a second ago. */
  get state(): MirrorState | undefined {
    return this.#state;
  }

  /** The mirror status for the API, as of the last poll. */
  get document(): Draft<Mirror> | undefined {
    const { client } = this.#parts;
    if (this.#state === undefined || client.clusterTag === undefined) return undefined;
    const lastSharedRevision =
      this.#cachedSharedRevision?.turn === this.#state.turn
        ? this.#cachedSharedRevision.revision
        : undefined;
    return mirrorDocument(
      this.withProblem(this.#state),
      requireStoreId(client),
      client.logTimeMs,
      lastSharedRevision,
    );
  }

  /** Reads the current role and active-active namespaces. Needs a quorum. */
  readDocuments(): Promise<Pick<ReplyOf<'Status'>, 'mirror' | 'active'> | Failure> {
    const { client } = this.#parts;
    return catchFailure(async () => {
      const [state, active] = await Promise.all([
        ask(client, { kind: 'mirror' }),
        this.activeExchange.readDocuments(),
      ]);
      const lastSharedRevision = await sharedRevision(client, state);
      const mirror = mirrorDocument(
        this.withProblem(state),
        requireStoreId(client),
        client.logTimeMs,
        lastSharedRevision,
      );
      const warnings = await standbyWarnings(client, state);
      return { mirror: withWarnings(mirror, warnings), active };
    });
  }

  /**
   * The ids of the store that this one copies or has copied, and of its active-active peer.
   * Undefined before the first poll.
   */
  get relatedStores(): readonly string[] | undefined {
    if (this.#state === undefined || !this.#hasPolled) return undefined;
    return [...new Set([this.#state.source, ...this.activeExchange.peers])].filter(
      (id) => id !== '',
    );
  }

  /**
   * Time since the mirror was last known to be caught up. Undefined if it never was, or if this
   * store is not a mirror.
   */
  get ageMs(): number | undefined {
    return this.#state && ageMsOf(this.#state, this.#parts.client.logTimeMs);
  }

  /**
   * The reason why the gateway is not ready, or undefined if it is ready. An edge is not ready
   * before its first copy, because it would report existing keys as missing.
   */
  get notReady(): string | undefined {
    if (this.#parts.link.edge === undefined || this.ageMs !== undefined) return undefined;
    return `the edge has no copy yet. ${this.#localProblem || (this.#state?.problem ?? '')}`.trim();
  }

  /**
   * Why the keys of this region cannot be relied on. Undefined if they are reliable, or if the role
   * has not been read yet.
   */
  get unusableReason(): string | undefined {
    return this.#state && this.whyUnusable(this.#state);
  }

  get notCopyingReason(): string | undefined {
    const isFailing = this.document?.state === 'failing';
    const role = this.#parts.link.edge === undefined ? 'standby' : 'edge';
    return isFailing ? `this ${role} cannot copy its source: see kvstore mirror status` : undefined;
  }

  /** Like `unusableReason`, for a state that the caller has read itself. */
  whyUnusable(state: MirrorState): string | undefined {
    if (state.role === 'demoted')
      return 'this store was demoted, and is missing the writes of the other region';
    return state.role === 'standby' && isIncomplete(state)
      ? 'this standby has no complete copy yet'
      : undefined;
  }

  /**
   * The alarm text if both regions are primaries, or if one was set up again and does not follow
   * the other.
   */
  get alarm(): string | undefined {
    return this.#state && this.monitor.currentAlarm(this.#state);
  }

  /**
   * Whether this store is demoted, and its successor has copied it. At a demoted store, `cursor` is
   * the last revision that the successor is known to have copied. Throws `FailureException`.
   */
  async isReplaced(): Promise<boolean> {
    if (this.#state?.role !== 'demoted') return false;
    const { role, cursor } = await ask(this.#parts.client, { kind: 'mirror' });
    return role === 'demoted' && cursor > 0;
  }

  /**
   * For a demoted store, returns the last revision that the other region is known to have copied.
   * That is `cursor`, which is set once the successor has copied this store. Until then, the result
   * is the last revision that every standby has acknowledged. Throws `FailureException`.
   */
  async copiedRevision({ cursor }: MirrorState): Promise<number> {
    return cursor || ((await lowestStandbyCursor(this.#parts.client)) ?? 0);
  }

  /**
   * How long the store has had its role, or 0 if polling has not seen that role change yet. The
   * wall clock is used only if the role changed before this gateway started.
   */
  msInRole({ changedAt }: MirrorState): number {
    if (this.#state?.changedAt !== changedAt) return 0;
    return this.#roleChangedMs === undefined
      ? Date.now() - changedAt
      : performance.now() - this.#roleChangedMs;
  }

  /** Returns `state`, but replaces its `problem` if this gateway has an alarm or a local problem. */
  withProblem(state: MirrorState): MirrorState {
    const problem = this.monitor.currentAlarm(state) ?? this.#localProblem;
    return problem === NO_PROBLEM ? state : { ...state, problem };
  }

  /**
   * Makes a new store an edge, so that it never accepts a write. Throws `StartError` if the store
   * has keys of its own, has another role, or is an edge of another range.
   */
  async prepareEdge(): Promise<void> {
    // This timer keeps the process from exiting during the wait: no port is open yet, and the
    // client's timers do not keep it alive.
    const keepAlive = setInterval(() => undefined, TIMEOUT_MS);
    const refusal = await this.#becomeEdge().finally(() => clearInterval(keepAlive));
    // A failed request does not prevent the start, because the polls try again (`#runEdge`).
    if (refusal === undefined || isFailure(refusal)) return;
    throw new StartError('CONFIGURATION', refusal.cause, 'Give the edge a data_dir of its own.');
  }

  start(): void {
    this.#pollLoopDone = this.#pollLoop();
  }

  async stop(): Promise<void> {
    this.#stopController.abort();
    this.#copyTurn?.stop();
    this.#parts.link.peer.close();
    await this.#pollLoopDone;
    await this.#roleWork;
    await this.activeExchange.waitUntilStopped();
  }

  async #pollLoop(): Promise<void> {
    const { client, log } = this.#parts;
    const { signal } = this.#stopController;
    while (!signal.aborted) {
      const state = await readMirrorState(client, POLL_MS, EVENTUAL);
      if (!isFailure(state) && client.clusterTag !== undefined && !signal.aborted) {
        this.#updateState(state);
        // Start the work for the role, unless it is still running from an earlier poll, as copying
        // does for a whole turn. An error is only logged: reads do not depend on copying, and the
        // next turn resumes at the stored cursor.
        this.#roleWork ??= this.#startRoleWork(state)
          .catch((error: unknown) => log.event('error', 'the mirror has failed', { err: error }))
          .finally(() => (this.#roleWork = undefined));
        // Every thread reads the state of the active-active namespaces, but only the main thread of
        // a primary pulls the peer's writes.
        const isMainThread = this.#channelToMainThread === undefined;
        await this.activeExchange.poll(state.role === 'primary' && isMainThread);
        this.#hasPolled = true;
      }
      await delay(POLL_MS, undefined, { signal }).catch(() => undefined);
    }
  }

  #startRoleWork(state: MirrorState): Promise<void> {
    const channel = this.#channelToMainThread;
    if (channel !== undefined) return this.#syncFromMainThread(state, channel);
    const isConfiguredAsEdge = this.#parts.link.edge !== undefined;
    return isConfiguredAsEdge ? this.#runEdge(state) : this.#runRegion(state);
  }

  #updateState(state: MirrorState): void {
    const before = this.#state;
    this.#state = state;
    if (before !== undefined && before.changedAt !== state.changedAt)
      this.#roleChangedMs = performance.now();
    if (before?.turn !== state.turn || before.step !== state.step)
      this.#lastProgressMs = performance.now();
    if (before?.role !== state.role)
      this.#parts.log.event('info', `the role of this store is ${state.role}`);
  }

  /**
   * The main thread's work in an edge: makes sure that the store is that edge, contacts the source,
   * and copies from a later poll on.
   */
  async #runEdge(state: MirrorState): Promise<void> {
    const { client, link } = this.#parts;
    const refusal = await this.#becomeEdge();
    if (refusal !== undefined) {
      // A failed request is not reported as a problem, because the next poll tries again.
      return this.#setLocalProblem(isFailure(refusal) ? NO_PROBLEM : refusal.cause);
    }
    const hasReachedSource = state.source !== '';
    if (hasReachedSource) return this.#claimAndCopy(state);
    const followResult = await follow(client, link, {
      // Protect any local writes that the source does not have.
      discards: false,
      // This field is checked only for standbys.
      isProtected: true,
      timeoutMs: TIMEOUT_MS,
    });
    return this.#setLocalProblem(isFailure(followResult) ? followResult.detail : NO_PROBLEM);
  }

  /** The main thread's work elsewhere: a standby copies, and the other roles watch the peer. */
  async #runRegion(state: MirrorState): Promise<void> {
    if (state.role === 'standby') return this.#claimAndCopy(state);
    if (state.role === 'edge')
      return this.#setLocalProblem('This store is an edge: start it with follow, not mirror.peer.');
    this.#setLocalProblem(NO_PROBLEM);
    await this.#checkPeer(state);
  }

  /**
   * The work of the other threads: fetches the status of copying from the main thread.
   * Each thread still watches the peer by itself.
   */
  async #syncFromMainThread(
    state: MirrorState,
    channelToMainThread: ThreadChannel<undefined, CopyReport>,
  ): Promise<void> {
    const { problem, skewMs } = await channelToMainThread.ask(MAIN_THREAD, undefined);
    this.#localProblem = problem;
    this.activeExchange.skew.recordSkew(skewMs);
    if (this.#parts.link.edge === undefined && !isMirror(state)) await this.#checkPeer(state);
  }

  /**
   * Polls the other region. After a forced promotion, also fills `#cachedSharedRevision`. A failure
   * of that read is ignored, because the next poll tries again.
   */
  async #checkPeer(state: MirrorState): Promise<void> {
    const { client } = this.#parts;
    await this.monitor.poll(state);
    if (state.isForced && this.#cachedSharedRevision?.turn !== state.turn) {
      await catchFailure(async () => {
        this.#cachedSharedRevision = {
          turn: state.turn,
          revision: await commonRevisionOf(client, state),
        };
      });
    }
  }

  /**
   * Claims the job of copying, unless another gateway holds it and is making progress. If the store
   * grants the claim, copies until the turn ends.
   */
  async #claimAndCopy({ holder, claimExpiresAt }: MirrorState): Promise<void> {
    const { client, link, gateway, log } = this.#parts;
    const isClaimedByOther =
      holder !== '' && holder !== gateway && claimExpiresAt > client.logTimeMs;
    if (isClaimedByOther && performance.now() - this.#lastProgressMs < CLAIM_IDLE_MS)
      return this.#setLocalProblem(NO_PROBLEM);
    const state = await writeMirrorAction(client, { kind: 'claim', holder: gateway }, TIMEOUT_MS);
    if (isFailure(state) || state.holder !== gateway || this.#stopController.signal.aborted) return;
    // When an edge's source fails, this function looks for the region that has replaced the source.
    // Resolves with true if the edge now follows that region.
    const followReplacementSource = async () =>
      link.edge !== undefined && moveEdge(client, link, state, this.#stopController.signal);
    this.#copyTurn = new CopyTurn(
      {
        client,
        peer: link.peer,
        log,
        onApplied: () => this.#setLocalProblem(NO_PROBLEM),
        trySwitchSource: followReplacementSource,
      },
      state,
    );
    const turnFailure = await this.#copyTurn.run();
    if (turnFailure !== undefined && isStoreFull(turnFailure)) this.#setLocalProblem(DISK_FULL);
    if (turnFailure?.code === 'INVALID_ARGUMENT')
      this.#setLocalProblem(`This store refuses what its source sends: ${turnFailure.detail}.`);
  }

  /**
   * Turns an empty primary into the edge that the configuration describes. Returns undefined once
   * the store is that edge, a `cause` if it cannot become that edge, or the `Failure` of a request.
   */
  async #becomeEdge(): Promise<Failure | { readonly cause: string } | undefined> {
    const { client, link } = this.#parts;
    const { namespace = '', prefix = '' } = link.edge ?? {};
    const found = await client.query({ kind: 'mirror' }, EVENTUAL, TIMEOUT_MS);
    if (isFailure(found)) return found;
    let state: MirrorState | Failure = found.result;
    if (state.role === 'primary') {
      // The edge's own revisions continue above `base`, which must exceed the current revision. The
      // source is left empty until `#runEdge` has contacted the other store.
      const range = { namespace, prefix: encodeUtf8(prefix), base: revision(found.revision + 1) };
      const unknownSource = { source: '', sourceLineage: 0, discards: false };
      state = await writeMirrorAction(
        client,
        { kind: 'follow', role: 'edge', ...unknownSource, ...range },
        TIMEOUT_MS,
      );
    }
    if (isFailure(state)) {
      return state.code === 'CONDITION_FAILED'
        ? { cause: 'follow: this store has keys of its own' }
        : state;
    }
    // When called from `prepareEdge`, no poll may have set the state yet.
    this.#state ??= state;
    if (state.role !== 'edge') return { cause: `follow: the role of this store is ${state.role}` };
    const storedRange = `${state.namespace}/${decodeUtf8(state.prefix)}`;
    const configuredRange = `${namespace}/${prefix}`;
    if (storedRange === configuredRange) return undefined;
    return {
      cause: `follow: this store is an edge of ${JSON.stringify(storedRange)}, not of ${JSON.stringify(configuredRange)}`,
    };
  }

  #setLocalProblem(problem: string): void {
    if (problem !== NO_PROBLEM && this.#localProblem === NO_PROBLEM)
      this.#parts.log.event('warn', `the mirror is not copying: ${problem}`);
    this.#localProblem = problem;
  }
}
