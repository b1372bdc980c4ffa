/**
 * A `KvCluster` for tests of the protocol edges: the real state machine over a store in memory. The
 * test controls its clock and can inject failures. It answers everything as a cluster does.
 */
import {
  type AccessView,
  type GetRequest,
  type GetResult,
  type InitResult,
  type KvAdmin,
  type KvCluster,
  type NextChanges,
  type NodeStatus,
  type QueryAnswer,
  type QueryOptions,
  type Watch,
  WatchHub,
  type WatchRequest,
  type WatchSink,
  type WriteResult,
} from '@kvstore/cluster-client';
import {
  type BackupReport,
  type BackupRequest,
  type Failure,
  failure,
  isFailure,
  type MemberList,
  type MemberRequest,
  SpaceLevel,
} from '@kvstore/contract';
import { APPLY_FEATURES, DEFINITION_KINDS } from '@kvstore/features/apply';
import {
  type ChangePosition,
  type Command,
  decodeCommand,
  decodeRecord,
  decodeResult,
  encodeCommand,
  FEATURE_LEVEL,
  HISTORY_AGE_MS_MIN,
  type Outcome,
  type Query,
  StateMachine,
  type WriteRequest,
} from '@kvstore/state-machine';
import {
  assert,
  ByteWriter,
  logIndex,
  logTimeMs,
  type Revision,
  SeededRandom,
  term,
} from '@kvstore/std';
import { changes, MemoryOrderedStore, realClock, realTimers, rethrow } from '@kvstore/testing';
import { MemoryBackups } from './memory-backups.ts';

const EVENTUAL = { consistency: { kind: 'eventual' }, minRevision: undefined } as const;
const START_MS = Date.UTC(2026, 0, 2, 3, 4, 5, 678);

export class MemoryKvCluster implements KvCluster, KvAdmin {
  readonly admin: KvAdmin = this;
  readonly definitionKinds = DEFINITION_KINDS;
  notReadyReason: string | undefined;
  upgradePending: readonly string[] = [];
  featureLevel = FEATURE_LEVEL;
  clusterTag = 0xc1;
  /** While set, requests return this failure and have no effect. */
  failing: Failure | undefined;
  nodes: readonly NodeStatus[] = [];
  nowMs = START_MS;
  /** By default, ages are measured by the wall clock, although entries are stamped with `nowMs`. */
  readGatewayClock = (): number => Date.now();
  /** Return true to end the current slice of a query early. */
  isTimeUp = (): boolean => false;
  lastWrite: WriteRequest | undefined;
  lastGet: GetRequest | undefined;
  lastQuery: Query | undefined;
  lastTimeoutMs: number | undefined;
  lastMemberRequest: MemberRequest | undefined;
  /** The gateway's access view, if the test has access rules. */
  access: AccessView | undefined;
  memberList: MemberList = { kind: 'members', index: 0, term: 1, leader: undefined, members: [] };
  #store = new MemoryOrderedStore();
  #machine = new StateMachine(this.#store, APPLY_FEATURES);
  #backups = new MemoryBackups();
  readonly #changed: (() => void)[] = [];
  #hub = this.#newHub();
  #session = 0;
  #batchNo = 0;

  get machine(): StateMachine {
    return this.#machine;
  }

  get logTimeMs(): number {
    return this.readGatewayClock();
  }

  /** Empties the store and resets the clock. Needed because starting a new gateway takes long. */
  clear(): void {
    this.#hub.stop(failure('UNAVAILABLE', 'cleared'));
    this.#hub = this.#newHub();
    this.#store = new MemoryOrderedStore();
    this.#machine = new StateMachine(this.#store, APPLY_FEATURES);
    this.#backups = new MemoryBackups();
    this.#session = 0;
    this.#batchNo = 0;
    this.nowMs = START_MS;
    this.failing = undefined;
  }

  /**
   * Returns a function that restores the current data, to simulate a start from an older copy of
   * the disk.
   */
  copyDisk(): () => void {
    const [store, session] = [this.#store.copy(), this.#session];
    return () => {
      this.#store = store.copy();
      this.#machine = new StateMachine(this.#store, APPLY_FEATURES);
      this.#session = session;
    };
  }

  /** Applies an entry without commands, which takes one step of an index build. */
  step(): void {
    this.#machine.apply({
      index: logIndex(this.#machine.appliedIndex + 1),
      term: term(1),
      opening: false,
      stamp: logTimeMs(this.nowMs),
      batches: [],
    });
    for (const wake of this.#changed.splice(0)) wake();
  }

  async write(
    request: WriteRequest,
    timeoutMs: number,
    allowedBy = this.access?.revision ?? 0,
  ): Promise<WriteResult> {
    await Promise.resolve();
    this.lastWrite = request;
    this.lastTimeoutMs = timeoutMs;
    if (this.failing !== undefined) return this.failing;
    if (this.#session === 0) {
      this.#session = this.#register();
      this.#apply({ kind: 'raise-level', level: FEATURE_LEVEL, sessions: 'any' });
    }
    const writer = new ByteWriter();
    encodeCommand(writer, request, allowedBy === 0 ? undefined : { allowedBy });
    const outcome = this.#apply(decodeCommand(writer.finish()));
    await this.#tellRules();
    return { kind: 'decided', outcome };
  }

  async get(request: GetRequest, timeoutMs: number): Promise<GetResult> {
    await Promise.resolve();
    this.lastGet = request;
    this.lastTimeoutMs = timeoutMs;
    if (this.failing !== undefined) return this.failing;
    this.#passTime();
    await this.#tellRules();
    const found = this.#machine.get(request.namespace, request.key, request.atRevision);
    const { revision } = this.#machine;
    if (found.kind === 'not-found') return { kind: 'not-found', revision };
    if (found.kind !== 'found') return unreadable(found);
    const entry = decodeRecord(found.record.slice());
    assert(entry.kind === 'value', 'a read found a removal');
    return { kind: 'found', entry, revision };
  }

  async query<Asked extends Query>(
    query: Asked,
    _options: QueryOptions,
    timeoutMs: number,
  ): Promise<QueryAnswer<Asked>> {
    await Promise.resolve();
    this.lastQuery = query;
    this.lastTimeoutMs = timeoutMs;
    if (this.failing !== undefined) return this.failing;
    this.#passTime();
    if (query.kind !== 'access') await this.#tellRules();
    const result = decodeResult<Asked>(query.kind, this.#machine.query(query, this.isTimeUp));
    if ('kind' in result) return unreadable(result);
    return { kind: 'answered', result, revision: this.#machine.revision };
  }

  /** No read waits here. */
  endRevisionWaits(): void {}

  watch(request: WatchRequest, sink: WatchSink): Watch {
    return this.#hub.watch(request, sink);
  }

  async nextChanges(at: ChangePosition, waitMs: number): Promise<NextChanges> {
    if (this.#machine.revision < at.revision) {
      await new Promise<void>((resolve) => {
        const timer = setTimeout(resolve, waitMs);
        this.#changed.push(() => {
          clearTimeout(timer);
          resolve();
        });
      });
    }
    const { revision } = this.#machine;
    if (revision < at.revision) return { kind: 'none', revision };
    const answer = await this.query(changes(at.revision - 1, { at }), EVENTUAL, waitMs);
    if (isFailure(answer)) return { kind: 'unreadable' };
    return { kind: 'changes', result: answer.result, revision };
  }

  async status(timeoutMs: number): Promise<readonly NodeStatus[]> {
    await Promise.resolve();
    this.lastTimeoutMs = timeoutMs;
    return this.nodes;
  }

  /** One member agrees, unless the test has set `nodes`. */
  async releaseBackupHold(timeoutMs: number): Promise<readonly NodeStatus[]> {
    const space = { level: SpaceLevel.ample, isHeldForBackup: false };
    const nodes = await this.status(timeoutMs);
    if (nodes.length === 0) return [{ consensus: { space } } as unknown as NodeStatus];
    return nodes.map((node) => ({
      ...node,
      consensus: node.consensus && { ...node.consensus, space },
    }));
  }

  /** Every storage has a master key. */
  async encryption(request: string, timeoutMs: number): Promise<readonly NodeStatus[]> {
    const encryption = {
      masterKey: 'file:a',
      opens: ['file:a'],
      isResealing: request === 'reseal',
      plaintextBytes: 1,
      bytesByMasterKey: { 'file:a': 2 },
      plainLeftovers: [],
    };
    const storage = { encryption } as unknown as NodeStatus['storage'];
    return (await this.status(timeoutMs)).map((node) => ({ ...node, storage }));
  }

  async init(timeoutMs: number): Promise<InitResult> {
    await Promise.resolve();
    this.lastTimeoutMs = timeoutMs;
    return this.failing ?? { kind: 'initialized', founded: false };
  }

  async members(request: MemberRequest, timeoutMs: number): Promise<MemberList | Failure> {
    await Promise.resolve();
    this.lastMemberRequest = request;
    this.lastTimeoutMs = timeoutMs;
    return this.failing ?? this.memberList;
  }

  async backups(request: BackupRequest, timeoutMs: number): Promise<BackupReport | Failure> {
    await Promise.resolve();
    this.lastTimeoutMs = timeoutMs;
    return this.failing ?? this.#backups.answer(request, this.nowMs, this.#machine.revision);
  }

  /** Lets time pass, then drops all history before the present. */
  async compact(): Promise<void> {
    this.nowMs += HISTORY_AGE_MS_MIN;
    const { revision } = this.#machine;
    const write = { namespace: 'default', principal: 'anonymous', idempotencyKey: undefined };
    await this.write({ kind: 'compact', ...write, revision }, 1_000);
    assert(this.#machine.retained.oldest === revision, 'history was not dropped');
  }

  /** Notifies the gateway of changed access rules, as a response from a real storage does. */
  async #tellRules(): Promise<void> {
    const { accessRevision } = this.#machine;
    if (accessRevision > (this.access?.revision ?? accessRevision)) {
      await this.access?.waitForRevision(accessRevision);
    }
  }

  #newHub(): WatchHub {
    return new WatchHub({
      source: this,
      clock: realClock,
      timers: realTimers,
      random: new SeededRandom(1),
      onFatal: rethrow,
    });
  }

  /** Removes expired data, as the leader's clock entries do. */
  #passTime(): void {
    if (this.nowMs > this.#machine.logTime) this.#applyEntry([]);
  }

  #register(): number {
    const outcome = this.#apply({ kind: 'register-session', ttlMs: Number.MAX_SAFE_INTEGER });
    assert(outcome.kind === 'session-registered', 'the session was refused');
    return outcome.session;
  }

  #apply(command: Command): Outcome {
    const [applied] = this.#applyEntry([command]);
    assert(applied !== undefined, 'a command without an outcome');
    return applied;
  }

  #applyEntry(commands: readonly Command[]): readonly Outcome[] {
    const batchNo = ++this.#batchNo;
    const batch = { session: this.#session, batchNo, doneBelow: batchNo, commands };
    const [outcome] = this.#machine.apply({
      index: logIndex(this.#machine.appliedIndex + 1),
      term: term(1),
      opening: false,
      stamp: logTimeMs(this.nowMs),
      batches: [batch],
    }).outcomes;
    assert(outcome?.kind === 'applied', 'a batch was refused');
    for (const wake of this.#changed.splice(0)) wake();
    return outcome.outcomes;
  }
}

function unreadable(
  why: { readonly kind: 'compacted'; readonly oldest: Revision } | { readonly kind: 'future' },
): Failure {
  return why.kind === 'future'
    ? failure('INVALID_ARGUMENT', 'the revision has not come yet, or is of another history')
    : failure('REVISION_COMPACTED', `the oldest revision kept is ${why.oldest}`, {
        extra: { oldest: why.oldest },
      });
}
