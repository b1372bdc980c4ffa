/**
 * A gateway's client for its cluster. Implements `KvCluster` over the bus, with a `Writer` and a
 * `Reader` that share one `Routing`.
 *
 * The client also:
 *   - serves watches, through a `WatchHub`
 *   - offers administration, as `admin`
 *   - raises the cluster's feature level, and holds back each request until the floor and the level
 *     that it needs are reached. Only `admin` and the reads of the access rules work below the floor.
 *   - tracks log time and the work limit, if the options ask for that
 */
import {
  type Failure,
  failure,
  FEATURE_LEVEL,
  FrameCodec,
  type FrameSecret,
  isFailure,
  type Lanes,
  SenderRole,
  Subjects,
} from '@kvstore/contract';
import {
  type DefinitionKinds,
  EXEMPT,
  type ChangePosition,
  LEVEL_FLOOR,
  requiredLevelOf,
  type Query,
  RejectCode,
  tagBytesOf,
  type WriteRequest,
} from '@kvstore/state-machine';
import type { Clock, LogIndex, NodeId, Random, Timers } from '@kvstore/std';
import { type AccessView, TrustedAccess } from './access-view.ts';
import { BATCH_LIMITS, type BatchLimits } from './batch-limits.ts';
import type { CallTracer, WriteRoute } from './call-tracer.ts';
import { ClusterAdmin } from './cluster-admin.ts';
import type { ClusterChoiceOptions } from './cluster-choice.ts';
import {
  type GetRequest,
  type GetResult,
  type KvCluster,
  LINEARIZABLE,
  type QueryAnswer,
  type QueryOptions,
  type RequestStep,
  type RevisionWaits,
  type WriteResult,
} from './kv-cluster.ts';
import { FeatureLevelTracker, type FeatureLevelTrackerOptions } from './features.ts';
import type { PreferredHome } from './home-choice.ts';
import { LogClock } from './log-clock.ts';
import { Reader } from './reader.ts';
import { Routing } from './routing.ts';
import { SessionKeeper } from './session-keeper.ts';
import { isDiskRefusal, FullStore, isStoreFull } from './space/full-store.ts';
import { freesWhatItStores } from './space/net-growth.ts';
import { StatusRequests } from './status-requests.ts';
import { TimeQueries } from './time-queries.ts';
import { ChangeRequests } from './change-requests.ts';
import type { FeedSource, NextChanges } from './watch/change-source.ts';
import { WatchHub, type WatchHubOptions } from './watch/watch-hub.ts';
import type { Watch, WatchRequest, WatchSink } from './watch/watch.ts';
import { automaticLimitCommand, WorkLimitTracker, workLimitView } from './work-limit.ts';
import { WriteTimings } from './write-timings.ts';
import { Writer } from './writer.ts';

export interface ClusterClientOptions extends ClusterChoiceOptions {
  /** Name of the gateway. Its outcomes arrive on a subject of this name. */
  readonly gateway: string;
  readonly cluster: string;
  readonly group: string;
  readonly incarnation: number;
  readonly secret: FrameSecret;
  /** Replaces the MAC in frames that stay within this process. See `FrameIdentity`. */
  readonly localTag?: Uint8Array | undefined;
  /** The initial members. Later, the members are taken from commit announcements. */
  readonly nodes: readonly NodeId[];
  readonly home: PreferredHome;
  /** Name of the backup service. */
  readonly backup?: string;
  /** This process starts the backup service if no other one does. */
  readonly isBackupStandby?: boolean;
  /** The nodes are connected without nats-servers. */
  readonly isMesh?: boolean;
  /**
   * Whether this client adjusts the cluster's work limit (how many bytes applying a command may
   * take) automatically. The limit follows the member with the least memory.
   */
  readonly tracksWorkLimit?: boolean;
  /** This client keeps `logClock` current. */
  readonly tracksLogTime?: boolean;
  /** Undefined if this process does not need to know the access rules. */
  readonly access?: AccessView;
  /** True for a single node: no other process works on this cluster's state. */
  readonly isAlone?: boolean;
  /** While this client has a session, the feature level does not rise above this one. */
  readonly levelLimit?: number | undefined;
  readonly onFloorWait?: FeatureLevelTrackerOptions['onFloorWait'];
  /**
   * Returns the commit index while a leader in this process has a valid lease (`LeaseBoard`).
   * Reads with the consistency `lease` use that index instead of asking the leader. Without an
   * index, they fall back to linearizable reads.
   */
  readonly lease?: () => LogIndex | undefined;
  /**
   * With this many reads in two consecutive ReadIndex rounds, the gateway counts as busy
   * (ADRs 41 and 56). Default: `BUSY_READS_MIN`.
   */
  readonly busyReadsMin?: number | undefined;
  /** The shortest round trip at which read rounds overlap. Default: `LONG_ROUND_TRIP_MS`. */
  readonly longRoundTripMs?: number | undefined;
  readonly lanes: Lanes;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  /** Limit on the bytes of queued and in-flight writes. Beyond it, writes are refused. */
  readonly heldBytesMax?: number;
  /** Limit on the bytes of in-flight writes, each of which is held in memory in several forms. */
  readonly sentBytesMax?: number;
  readonly batchLimits?: BatchLimits;
  readonly watcherCount?: WatchHubOptions['watcherCount'];
  readonly watchersMax?: WatchHubOptions['watchersMax'];
  /**
   * Called when the client switches to another cluster. Anything cached about the previous cluster
   * is then invalid.
   */
  readonly onNewCluster?: () => void;
  readonly onFatal: (error: unknown) => void;
}

const QUEUED_REQUESTS_MAX = 16_384;
const HELD_BYTES_MAX = 64 * 1024 * 1024;
const WAITING_READS_MAX = 65_536;
const WAITING_QUERIES_MAX = 1_024;
const SESSION_TTL_MS = 60_000;
const RAISE_LEVEL_TIMEOUT_MS = 2_000;
const DEFAULT_BACKUP_NAME = 'backup-1';

export class ClusterClient implements KvCluster, FeedSource, RevisionWaits {
  onWriteDecided?: NonNullable<KvCluster['onWriteDecided']>;
  /** Called with each new session, before its first batch is sent. */
  onSession?: (session: number) => void;
  /** Called whenever `featureLevel` has risen. */
  onLevel?: (level: number) => void;
  tracer?: CallTracer;
  readonly admin: ClusterAdmin;
  readonly logClock: LogClock;
  readonly definitionKinds: DefinitionKinds;
  readonly #options: ClusterClientOptions;
  readonly #frames: FrameCodec;
  readonly #subjects: Subjects;
  readonly #routing: Routing;
  /**
   * Writes by the cluster's own services are exempt from schema validation, but must be marked as
   * such in a namespace with schemas. A namespace is added here when it rejects an unmarked write.
   */
  readonly #namespacesWithSchemas = new Set<string>();
  readonly #sessions: SessionKeeper;
  readonly #statuses: StatusRequests;
  readonly #writer: Writer;
  readonly #timings: WriteTimings;
  readonly #reader: Reader;
  readonly #timeQueries: TimeQueries;
  readonly #featureLevels: FeatureLevelTracker;
  /** Set if a full disk has refused the last attempt to raise the feature level. */
  #raiseRefusal: Failure | undefined;
  readonly #workLimitTracker: WorkLimitTracker | undefined;
  readonly #changeRequests: ChangeRequests;
  readonly #watchHub: WatchHub;
  readonly #access: AccessView;

  constructor(definitionKinds: DefinitionKinds, options: ClusterClientOptions) {
    this.#options = options;
    this.definitionKinds = definitionKinds;
    const { lanes, clock, timers, random, gateway, onFatal } = options;
    this.#frames = new FrameCodec({
      cluster: options.cluster,
      group: options.group,
      secret: options.secret,
      localTag: options.localTag,
      sender: { role: SenderRole.gateway, name: gateway, incarnation: options.incarnation },
    });
    this.#subjects = new Subjects(options.cluster, options.group);
    this.#routing = new Routing({
      lanes,
      clock,
      frames: this.#frames,
      subjects: this.#subjects,
      home: options.home,
      nodes: options.nodes,
      diskTag: options.diskTag,
      listenMs: options.listenMs,
      onOtherStore: options.onOtherStore,
      onNewCluster: () => {
        this.#writer.onNewCluster();
        this.#featureLevels.forget();
        options.onNewCluster?.();
      },
      onStoragesChanged: () => this.#workLimitTracker?.recheck(),
      onNewTerm: () => {
        this.#writer.onNewTerm();
        this.#reader.onNewTerm();
        this.logClock.refresh();
      },
    });
    this.logClock = new LogClock({
      askLeader: async (wallMs, timeoutMs) => {
        const { leader } = this.#routing;
        const request = { clock: { name: gateway, wallMs } };
        return leader && this.#statuses.ofProcess(SenderRole.consensus, leader, request, timeoutMs);
      },
      clock,
      timers,
      onFatal,
    });
    this.#featureLevels = new FeatureLevelTracker({
      buildLevel: FEATURE_LEVEL,
      levelLimit: options.levelLimit,
      isAlone: options.isAlone ?? false,
      ownClaim: () => this.#statuses.ownClaim,
      requestStatuses: (timeoutMs) => this.#statuses.ofMembers(timeoutMs),
      raiseLevel: (level, sessions) => this.#proposeLevel(level, sessions),
      diskRefusal: () => this.#writer.refusalWithoutSession ?? this.#raiseRefusal,
      onFloorWait: options.onFloorWait,
      onLevelRaised: () => {
        this.#workLimitTracker?.recheck();
        this.onLevel?.(this.#featureLevels.level);
      },
      clock,
      timers,
      onFatal,
    });
    if (options.tracksWorkLimit === true) {
      const ask = (timeoutMs: number) => this.#statuses.ofMembers(timeoutMs);
      this.#workLimitTracker = new WorkLimitTracker({
        client: this,
        fetchStatuses: ask,
        timers,
        onFatal,
      });
    }
    this.#access = options.access ?? new TrustedAccess();
    const sharedOptions = {
      access: this.#access,
      batchLimits: options.batchLimits ?? BATCH_LIMITS,
      bus: lanes.data,
      clock,
      timers,
      onFatal,
      frames: this.#frames,
      subjects: this.#subjects,
      routing: this.#routing,
    };
    this.#sessions = new SessionKeeper({
      ...sharedOptions,
      gateway,
      random,
      sessionTtlMs: SESSION_TTL_MS,
      knows: FEATURE_LEVEL,
      featureLevel: () => this.#featureLevels.level,
      onLevel: (level) => this.#featureLevels.recordLevel(level),
    });
    const controlOptions = { ...sharedOptions, gateway, bus: lanes.control };
    this.#statuses = new StatusRequests({
      ...controlOptions,
      sessions: this.#sessions,
      levelLimit: options.levelLimit,
      onLevel: (level) => this.#featureLevels.recordLevel(level),
    });
    const fullStore = new FullStore({
      definitionKinds,
      term: () => this.#routing.term,
      requestStatuses: (timeoutMs) => this.#statuses.ofMembers(timeoutMs),
      clock,
      onFatal,
    });
    this.#writer = new Writer({
      fullStore,
      ...sharedOptions,
      gateway,
      random,
      queuedRequestsMax: QUEUED_REQUESTS_MAX,
      heldBytesMax: options.heldBytesMax ?? HELD_BYTES_MAX,
      sentBytesMax: options.sentBytesMax ?? HELD_BYTES_MAX,
      sessions: this.#sessions,
      onSession: () => {
        this.onSession?.(this.#sessions.current?.id as number);
        this.#featureLevels.recheck();
        this.logClock.refresh();
      },
    });
    this.#timings = new WriteTimings({
      requestStatus: (...question) => this.#statuses.ofProcess(...question),
      clock,
      timers,
      onFatal,
    });
    this.#reader = new Reader({
      ...sharedOptions,
      featureLevel: () => this.#featureLevels.level,
      lease: options.lease,
      busyReadsMin: options.busyReadsMin,
      longRoundTripMs: options.longRoundTripMs,
      waitingReadsMax: WAITING_READS_MAX,
      waitingQueriesMax: WAITING_QUERIES_MAX,
    });
    this.#timeQueries = new TimeQueries({
      ask: (...question) => this.#reader.query(...question),
      keepAlive: (timeoutMs) => this.#writer.write({ kind: 'keep-alive' }, timeoutMs),
      logTimeMs: () => this.logTimeMs,
      clock,
      timers,
    });
    this.#changeRequests = new ChangeRequests(sharedOptions);
    this.#watchHub = new WatchHub({
      source: this,
      watcherCount: options.watcherCount,
      watchersMax: options.watchersMax,
      clock,
      timers,
      random,
      onFatal,
    });
    this.admin = new ClusterAdmin({
      ...controlOptions,
      process: `${gateway}/${options.incarnation}`,
      backup: options.backup ?? DEFAULT_BACKUP_NAME,
      isAlone: options.isAlone ?? false,
      isBackupStandby: options.isBackupStandby ?? false,
      statuses: this.#statuses,
      featureLevels: this.#featureLevels,
      writer: this.#writer,
    });
  }

  get frames(): FrameCodec {
    return this.#frames;
  }

  /** The members from the latest announcement. */
  get memberNames(): readonly NodeId[] {
    return this.#routing.members;
  }

  /** The last known term and leader. */
  get leadership(): { readonly term: number; readonly leader: NodeId | undefined } {
    return this.#routing;
  }

  get clusterTag(): number | undefined {
    return this.#routing.clusterTag;
  }

  get outstandingBatches(): number {
    return this.#writer.outstandingBatches;
  }

  get deferredWrites(): number {
    return this.#writer.deferredWrites;
  }

  get breakerTrips(): number {
    return this.#routing.breakerTrips;
  }

  get homeChanges(): number {
    return this.#routing.homeChanges;
  }

  get waitingReads(): number {
    return this.#reader.waiting;
  }

  get watchers(): number {
    return this.#watchHub.watcherCount;
  }

  /** Feature level of the cluster's state, as far as this gateway knows. */
  get featureLevel(): number {
    return this.#featureLevels.level;
  }

  /** Records a feature level that another client of this process has observed. */
  learnLevel(level: number): void {
    this.#featureLevels.recordLevel(level);
  }

  /** Resolves when the cluster has this build's feature level, or `levelLimit`. */
  untilHighestLevel(timeoutMs: number): Promise<Failure | undefined> {
    return this.#featureLevels.waitForLevel(this.#options.levelLimit ?? FEATURE_LEVEL, timeoutMs);
  }

  /** The names of the processes that keep the cluster below this build's feature level. */
  get upgradePending(): readonly string[] {
    return this.#featureLevels.blockingProcesses;
  }

  get logTimeMs(): number {
    return this.logClock.wallMs();
  }

  start(): void {
    if (this.#options.tracksLogTime === true) this.logClock.start();
    this.#routing.start();
    this.#writer.start();
    this.#reader.start();
    this.#featureLevels.recheck();
  }

  endRevisionWaits(): void {
    this.#reader.endRevisionWaits();
  }

  /** Answers all waiting requests and stops listening. */
  stop(): void {
    this.logClock.stop();
    this.#featureLevels.stop();
    this.#workLimitTracker?.stop();
    this.#watchHub.stop(failure('UNAVAILABLE', 'the gateway is stopping'));
    this.#writer.stop();
    this.#timings.stop();
    this.#reader.stop();
    this.#routing.stop();
  }

  /** The reason why this client cannot serve requests, or undefined if it is ready. */
  get notReadyReason(): string | undefined {
    const { data, control } = this.#options.lanes;
    if (data.status !== 'connected' || control.status !== 'connected') {
      return this.#options.isMesh === true
        ? 'this node cannot reach a majority of the members'
        : 'not connected to a nats-server';
    }
    if (this.#routing.leader === undefined) {
      return this.#routing.conflict ?? 'no leader is known';
    }
    if (this.#routing.home === undefined) return 'no healthy storage is known';
    const { current, leaderRefusal, refusal } = this.#sessions;
    // Reads need no session, so a disk that has no room for one must not take them away.
    if (current === undefined && leaderRefusal === undefined)
      return refusal ?? 'the session is not registered yet';
    return this.#featureLevels.floorObstacle;
  }

  write(request: WriteRequest, timeoutMs: number, allowedBy?: number): Promise<WriteResult> {
    const reportTrace = this.tracer?.traceWrite();
    if (reportTrace === undefined) return this.#write(request, timeoutMs, allowedBy);
    return this.#timings.trace(
      (route) => this.#write(request, timeoutMs, allowedBy, route),
      reportTrace,
    );
  }

  /**
   * Sends a write. The cluster rejects the write if it was checked against outdated access rules or
   * schemas.
   *
   * For a user's write, `allowedBy` is the revision of the access rules that authorized it. The
   * rejection is then returned to the caller. A write by the cluster's own services has no
   * `allowedBy`, and is retried here instead.
   *
   * `route` is set only for a traced write. The writer records in it where and when the write was
   * sent.
   */
  async #write(
    originalRequest: WriteRequest & RequestStep,
    timeoutMs: number,
    allowedBy?: number,
    route?: WriteRoute,
  ): Promise<WriteResult> {
    const isUserWrite = allowedBy !== undefined;
    const isExempt = !isUserWrite && this.#namespacesWithSchemas.has(originalRequest.namespace);
    const request = isExempt ? { ...originalRequest, schemas: EXEMPT } : originalRequest;
    const { clock } = this.#options;
    const sentMs = clock.monotonicMs();
    const deadlineMs = sentMs + timeoutMs;
    let leftMs = timeoutMs;
    for (;;) {
      const accessRevision = allowedBy ?? this.#access.revision;
      const result = await this.#featureLevels.sendOnceReached(
        requiredLevelOf(request),
        leftMs,
        (ms) => this.#writer.write(request, ms, accessRevision, route),
      );
      if (isFailure(result)) {
        const mayPass = isStoreFull(result) && request.freesWhatItStores !== true;
        if (!mayPass || !(await this.#freesWhatItStores(request, deadlineMs))) return result;
        leftMs = deadlineMs - clock.monotonicMs();
        if (leftMs <= 0) return result;
        return this.#write({ ...request, freesWhatItStores: true }, leftMs, allowedBy, route);
      }
      if (result.kind === 'rejected' && result.code === RejectCode.schemasChanged) {
        if (isUserWrite) return { kind: 'decided', outcome: result };
        // The namespace turns out to have schemas. Remember that and start over, which marks the
        // write as exempt.
        this.#namespacesWithSchemas.add(request.namespace);
        return this.#write(
          request,
          Math.max(deadlineMs - clock.monotonicMs(), 1),
          allowedBy,
          route,
        );
      }
      // The usual case: any outcome other than outdated access rules is final.
      if (result.kind !== 'rejected' || result.code !== RejectCode.accessChanged) {
        this.onWriteDecided?.(request, sentMs, clock.monotonicMs());
        return { kind: 'decided', outcome: result };
      }
      // The access rules were outdated. Wait for the current ones, whose revision is in
      // `actualVersion`. The loop then retries a service's write, if time is left.
      await this.#access.waitForRevision(result.actualVersion);
      leftMs = deadlineMs - clock.monotonicMs();
      if (isUserWrite || leftMs <= 0) return { kind: 'decided', outcome: result };
    }
  }

  #freesWhatItStores(request: WriteRequest, deadlineMs: number): Promise<boolean> {
    const { namespace } = request;
    return freesWhatItStores(request, async (key) => {
      const leftMs = Math.max(deadlineMs - this.#options.clock.monotonicMs(), 1);
      const read = { ...LINEARIZABLE, namespace, key, atRevision: undefined };
      const found = await this.#reader.get(read, leftMs);
      if (isFailure(found) || found.kind !== 'found') return 0;
      const { value, chunks, tags } = found.entry;
      return key.length + (chunks?.bytes ?? value.length) + tagBytesOf(tags);
    });
  }

  get(request: GetRequest, timeoutMs: number): Promise<GetResult> {
    if (this.featureLevel >= LEVEL_FLOOR || request.isForRules === true)
      return this.#traced(request, this.#reader.get(request, timeoutMs));
    const read = (leftMs: number) => this.#reader.get(request, leftMs);
    return this.#traced(request, this.#featureLevels.readOnceServed(timeoutMs, read));
  }

  query<Asked extends Query>(
    query: Asked,
    options: QueryOptions,
    timeoutMs: number,
  ): Promise<QueryAnswer<Asked>> {
    if (query.kind === 'time') {
      const answer = this.#featureLevels.readOnceServed(timeoutMs, (leftMs) =>
        this.#timeQueries.answer(query, options, leftMs),
      );
      return this.#traced(options, answer as Promise<QueryAnswer<Asked>>);
    }
    const ask = (leftMs: number) => this.#reader.query(query, options, leftMs);
    if (query.kind === 'access') return this.#traced(options, ask(timeoutMs));
    return this.#traced(options, this.#featureLevels.readOnceServed(timeoutMs, ask));
  }

  watch(request: WatchRequest, sink: WatchSink): Watch {
    return this.#watchHub.watch(request, sink);
  }

  nextChanges(at: ChangePosition, waitMs: number): Promise<NextChanges> {
    return this.#changeRequests.next(at, waitMs);
  }

  #traced<Answer>({ consistency }: QueryOptions, read: Promise<Answer>): Promise<Answer> {
    const endTrace = this.tracer?.traceRead(consistency.kind);
    return endTrace === undefined ? read : read.finally(endTrace);
  }

  /**
   * Proposes to raise the feature level, and returns whether that succeeded. `sessions` lists the
   * sessions of the gateways that support `level`. The cluster refuses if any other session is
   * alive. 'any' skips that check.
   */
  async #proposeLevel(level: number, sessions: readonly number[] | 'any'): Promise<boolean> {
    const command = { kind: 'raise-level', level, sessions } as const;
    // Until the work limit is set, it is at its minimum, which could refuse the first writes. So
    // set it in the same batch that raises the level, by queueing both writes before awaiting either.
    const limitView =
      this.#workLimitTracker &&
      workLimitView(await this.#statuses.ofMembers(RAISE_LEVEL_TIMEOUT_MS));
    const levelWrite = this.#writer.write(command, RAISE_LEVEL_TIMEOUT_MS);
    let limitWrite: Promise<unknown> | undefined;
    // The limit depends on the memory of all members, so all must have answered.
    if (limitView?.silentMembers.length === 0) {
      const limitCommand = automaticLimitCommand(limitView);
      limitWrite = this.#writer.write(limitCommand, RAISE_LEVEL_TIMEOUT_MS, this.#access.revision);
    }
    const [outcome] = await Promise.all([levelWrite, limitWrite]);
    this.#raiseRefusal = isDiskRefusal(outcome) ? outcome : undefined;
    if (outcome.kind !== 'level-raised') return false;
    // The state may already have had a level above `levelLimit`.
    this.#featureLevels.recordLevel(outcome.level);
    return true;
  }
}
