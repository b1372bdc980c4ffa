/**
 * The deterministic state machine: it applies entries of the log and returns outcomes (Raft thesis
 * 3.2, 6.3).
 *
 * Invariants
 *   1. Entries are applied in order, without a gap, each once. The applied index is stored with
 *      their effects, so this holds across restarts.
 *   2. State and outcomes depend only on the entries: on no clock, randomness or locale. Time is
 *      log time, the highest stamp so far.
 *   3. Everything that apply reads was written to the store by apply. Memory holds only bounded
 *      caches.
 *   4. Apply never throws because of a command. The outcome of an invalid one is `invalidArgument`.
 *   5. The revision grows by one per command that changes something, per expiry, and per step of a
 *      secondary index. Only restores, mirrors and `skipLostEntries` make it jump.
 *   6. A command has the same effect on every build that knows the state's feature level.
 *   7. The work of an entry is bounded (`work/DESIGN.md`). Writes beyond its work budget are
 *      deferred: they are not applied, and their gateway sends them again. Their session is paused
 *      meanwhile, which defers its later writes too, so that they keep their order.
 *
 * Two kinds of retry get their first outcome again. A gateway's repeated batch is recognized by its
 * session and number, and a client's repeated write by its idempotency key.
 *
 * The class also answers reads of the applied state. The replica provides durability, chooses the
 * entries, and waits for an index or a revision. The gateway checks permissions. Apply only makes
 * sure that the gateway used the current access rules.
 */
import {
  type ApplyProgress,
  assert,
  ByteWriter,
  type ClassOf,
  isCount,
  type LogIndex,
  logIndex,
  type LogTimeMs,
  type Revision,
  type Term,
} from '@kvstore/std';
import type { ApplyFeature } from './features/apply-feature.ts';
import { invalidSession, isKey, isNamespace } from './command-validity.ts';
import { levelOfChange } from './commands/change-definition.ts';
import { requiredLevelOf } from './commands/command-codec.ts';
import type { Batch, Command, WriteCommand } from './commands/command.ts';
import type { RaiseLevelCommand } from './commands/raise-level.ts';
import type { RegisterSessionCommand } from './commands/session.ts';
import { invalidReason, writeTypeOf } from './commands/writes.ts';
import { TrackedStore } from './dead-ranges/tracked-store.ts';
import { DefinitionKinds } from './features/definition-kinds.ts';
import { Expirer } from './expiry/expirer.ts';
import { ExpiryIndex } from './expiry/expiry-index.ts';
import { ExpiryTable } from './expiry/expiry-keys.ts';
import { FEATURE_LEVEL, HEAVY_WRITES_LEVEL, LEVEL_FLOOR } from './feature-level.ts';
import { IdempotencyTable } from './sessions/idempotency-table.ts';
import { IDS_PER_ENTRY } from './ids.ts';
import { Keyspace, type ReadResult } from './keys/keyspace.ts';
import { LeaseTable } from './leases/lease-table.ts';
import { type OpenFeatures, openFeatures } from './features/open-features.ts';
import { Pause, pauseOf } from './features/pause.ts';
import { idempotencyTableKey } from './keys/ordered-keys.ts';
import type { OrderedStore } from './keys/ordered-store.ts';
import {
  beginApplied,
  decodeOutcomes,
  encodeHeavyCommand,
  encodeOutcome,
  SESSION_EXPIRED,
  STALE,
} from './outcomes/outcome-codec.ts';
import {
  accessChanged,
  type BatchOutcome,
  deferred,
  type Outcome,
  RejectCode,
  rejected,
  TRANSIENT_REFUSALS,
} from './outcomes/outcome.ts';
import { type Query, runQuery } from './queries/query.ts';
import { withRestoredRecords } from './restore/restored-records.ts';
import type { RetentionStatus } from './history/retention.ts';
import { SessionTable } from './sessions/session-table.ts';
import { SystemState } from './system-state.ts';
import type { StagedTotals } from './uploads/upload-table.ts';
import { EntryEstimate } from './work/entry-estimate.ts';
import type { WorkLimit } from './work/work-limit.ts';
import { HEAVY_COMMAND_WORK, STEP_WORK_BUDGET, type WorkObserver } from './work/work-meter.ts';

const SESSION_CACHE_ENTRIES_MAX = 1024;
/** The session id of a batch that has none yet. Such a batch may only register one. */
const NO_SESSION = 0;
const LEVEL_TOO_LOW_DETAIL = 'the cluster has processes that do not know this operation yet';

export interface AppliedEntry {
  readonly index: LogIndex;
  readonly term: Term;
  /** Whether this is the first entry of its term. */
  readonly opening: boolean;
  /** The leader's log time. Without it, log time does not change. */
  readonly stamp: LogTimeMs | undefined;
  readonly batches: readonly Batch[];
}

export interface StateMachineOptions {
  /** Number of session headers kept in memory. Default 1,024. */
  readonly sessionCacheEntriesMax?: number;
  /**
   * Set for a restore to a revision that may lie in the middle of an entry: no command is applied
   * once this revision is reached. The entry's remaining commands get no outcomes, so the store
   * must be converted by `startOver` (`start-over.ts`) before it is used.
   */
  readonly lastRevision?: number | undefined;
  /** Counts each finished command. */
  readonly progress?: ApplyProgress | undefined;
}

export interface Statistics {
  /** Live keys. */
  readonly keys: number;
  /** Size of live keys and their values. */
  readonly bytes: number;
}

export class StateMachine {
  readonly #store: TrackedStore;
  readonly #state: SystemState;
  /** The expiry times of everything except leases, such as keys, sessions and idempotency keys. */
  readonly #expiry: ExpiryIndex;
  readonly #leaseExpiry: ExpiryIndex;
  readonly #keyspace: Keyspace<OpenFeatures>;
  readonly #definitionKinds: DefinitionKinds;
  readonly #sessions: SessionTable;
  readonly #idempotency: IdempotencyTable;
  readonly #expirer: Expirer;
  readonly #stopAtRevision: number;
  readonly #progress: ApplyProgress | undefined;
  #hasBackgroundWork = false;
  /** That of the last entry without commands. Paused work asks the leader for no further entry. */
  #pause: Pause = Pause.none;
  /**
   * Whether the writes of the current batch must be deferred, because an earlier batch of its
   * session ran out of work budget (invariant 7).
   */
  #isSessionPaused = false;
  #batchHasDeferred = false;
  readonly #outcomeWriter = new ByteWriter(4096);

  /** Continues from the state in the store. An empty store is the state before entry 1. */
  constructor(
    baseStore: OrderedStore,
    features: readonly ApplyFeature[],
    options: StateMachineOptions = {},
  ) {
    this.#state = SystemState.load(baseStore);
    // In a store that was restored from backup files, the inner wrapper makes the old records read
    // as if they were written at the revision of the restore.
    const store = new TrackedStore(withRestoredRecords(baseStore), this.#state);
    this.#stopAtRevision = options.lastRevision ?? Infinity;
    this.#progress = options.progress;
    const cacheEntriesMax = options.sessionCacheEntriesMax ?? SESSION_CACHE_ENTRIES_MAX;
    this.#store = store;
    this.#expiry = new ExpiryIndex(store);
    this.#leaseExpiry = new ExpiryIndex(store, ExpiryTable.leases);
    const leases = new LeaseTable(store, this.#state, this.#leaseExpiry);
    this.#keyspace = new Keyspace(store, this.#state, this.#expiry, leases, (keyspace) =>
      openFeatures(features, keyspace, store, this.#state),
    );
    this.#definitionKinds = this.table(DefinitionKinds);
    this.#sessions = new SessionTable(store, this.#state, this.#expiry, cacheEntriesMax);
    this.#idempotency = new IdempotencyTable(store, this.#state, this.#expiry);
    this.#expirer = new Expirer({
      state: this.#state,
      expiry: this.#expiry,
      keyspace: this.#keyspace,
      sessions: this.#sessions,
      idempotency: this.#idempotency,
    });
  }

  /** The last entry applied. */
  get appliedIndex(): LogIndex {
    return this.#state.appliedIndex;
  }

  get revision(): Revision {
    return this.#state.revision;
  }

  get logTime(): LogTimeMs {
    return this.#state.logTime;
  }

  /**
   * The feature level decides which commands are allowed and what records may hold. It is raised
   * when every process of the cluster knows the next level.
   */
  get featureLevel(): number {
    return this.#state.featureLevel;
  }

  /** No session, lease or upload has had a higher id. */
  get lastId(): number {
    // Include the lease table, because a mirror advances the lease ids separately.
    return Math.max(this.#state.lastId, this.#keyspace.leases.lastId);
  }

  /** Ids of sessions that are live, at most `limit`. */
  liveSessionIds(limit: number): readonly number[] {
    return this.#sessions.liveIds(limit);
  }

  get statistics(): Statistics {
    return { keys: this.#state.keys, bytes: this.#state.bytes };
  }

  /** Revision of the access rules, or 0 if there are none. */
  get accessRevision(): number {
    return this.#keyspace.access.revision;
  }

  /** Number of live leases. */
  get leaseCount(): number {
    return this.#keyspace.leases.count;
  }

  /** Totals for values that are stored in chunks. */
  get stagedTotals(): StagedTotals {
    return this.#keyspace.uploads.totals;
  }

  /** Finds the table of a feature. The caller must only read it. */
  table<Table>(type: ClassOf<Table>): Table {
    return this.#keyspace.featureTable(type);
  }

  /** The retention rule, and the range of revisions that can still be read. */
  get retained(): RetentionStatus {
    return this.#keyspace.retention.retained;
  }

  /** Undefined below the feature level that introduced the work limit. */
  get workLimit(): WorkLimit | undefined {
    const { work } = this.#keyspace;
    return work.isEnforced ? work.limit : undefined;
  }

  /** The work of the last entry. */
  get lastEntryWork(): number {
    return this.#keyspace.work.spent;
  }

  /**
   * The log time at which the next expiry or other background work is due, or undefined if nothing
   * is scheduled. Log time has to be advanced to that point for the work to run.
   */
  get nextDue(): LogTimeMs | undefined {
    if (this.#keyspace.features.hasWork(this.#pause)) return this.#state.logTime;
    const { earliestDueAt: otherDue = Infinity } = this.#expiry;
    const { earliestDueAt: leaseDue = Infinity } = this.#leaseExpiry;
    const earliest = Math.min(otherDue, leaseDue, this.#chunkRemovalDue ?? Infinity);
    return earliest === Infinity ? undefined : (earliest as LogTimeMs);
  }

  /**
   * The log time at which the next chunks of a replaced value can be removed, because history no
   * longer needs them.
   */
  get #chunkRemovalDue(): LogTimeMs | undefined {
    const { uploads, retention } = this.#keyspace;
    // The chunks that were released first can be removed once the watermark (the oldest readable
    // revision) reaches the revision that released them.
    const { first, isDue } = uploads.releasedChunks;
    if (isDue) return this.#state.logTime;
    return first && retention.timeWatermarkReaches(first.revision, first.releasedAt);
  }

  /**
   * Whether background work remains after the last entry: removing expired items, counting or
   * indexing. If so, another entry should follow soon. Unlike `nextDue`, this ignores work that is
   * due only later.
   */
  get hasBackgroundWork(): boolean {
    return this.#hasBackgroundWork;
  }

  /** Reads the key's current value, or its value at `atRevision`. */
  get(namespace: string, key: Uint8Array, atRevision?: Revision): ReadResult {
    return this.#keyspace.read(namespace, key, atRevision);
  }

  /** Reads what a put or a delete of the key would read, so that the store caches it. */
  readAheadOfWrite(namespace: string, key: Uint8Array): void {
    if (isNamespace(namespace) && isKey(key)) this.#keyspace.lookUp(namespace, key);
  }

  /**
   * Appends the encoded result to `writer`, and returns a view of the writer's whole content.
   * `isTimeUp` is called periodically; true ends the page early.
   */
  query(query: Query, isTimeUp: () => boolean, writer = new ByteWriter()): Uint8Array {
    const { leases, retention, uploads, access } = this.#keyspace;
    const source = {
      store: this.#store,
      state: this.#state,
      expiry: this.#expiry,
      leases,
      retention,
      uploads,
      access,
      countCache: this.#keyspace.countCache,
      compactionMarks: this.#keyspace.compactionMarks,
      features: this.#keyspace.features,
      keyspace: this.#keyspace,
    };
    runQuery(source, query, isTimeUp, writer);
    return writer.view();
  }

  /**
   * Returns the encoded answer that a retry of the batch would get. The caller owns the bytes.
   * 'not-applied' holds only as of the current entry, because the batch may still be in flight.
   */
  storedOutcome(session: number, batchNo: number): Uint8Array | 'unknown-session' | 'not-applied' {
    return this.#sessions.outcome(session, batchNo);
  }

  /**
   * Applies the next entry: advances log time, removes what has expired, applies the batches, and
   * saves the state. The bytes of the entry's commands must not change afterwards.
   */
  apply(entry: AppliedEntry, observer?: WorkObserver): AppliedResult {
    const state = this.#state;
    assert(entry.index === state.appliedIndex + 1, 'entries must be applied in order, each once');
    assert(entry.term >= state.appliedTerm, 'terms must not decrease along the log');
    state.appliedIndex = entry.index;
    state.appliedTerm = entry.term;
    const { logTime: before } = state;
    if (entry.stamp !== undefined && entry.stamp > before) state.logTime = entry.stamp;
    if (entry.opening) state.openedAt = state.logTime;
    const { features, work } = this.#keyspace;
    work.beginEntry(observer);
    const pause = pauseOf(entry.batches, state.featureLevel);
    const hasCommands = pause === undefined;
    this.#pause = pause ?? this.#pause;
    this.#hasBackgroundWork = this.#expirer.expireDue(hasCommands);
    this.#keyspace.retention.onTimeAdvanced(before);
    features.beginEntry(hasCommands, this.#pause);
    // The commands get a fresh work budget (a "step"), so that the expiries above cannot starve
    // them.
    work.beginStep();
    const encoded: Uint8Array[] = [];
    let position = 0;
    for (const batch of entry.batches) {
      encoded.push(this.#applyBatch(batch, position));
      position += batch.commands.length;
    }
    features.endEntry(hasCommands);
    // Check for removable chunks only now, because this entry may have dropped the history that
    // needed them.
    this.#hasBackgroundWork ||=
      this.#keyspace.uploads.releasedChunks.isDue || features.hasWork(this.#pause);
    features.flush();
    this.#sessions.flush();
    state.save(this.#store);
    return new AppliedResult(encoded, state.revision);
  }

  /**
   * Estimates the work of the next entry, using little memory. Changes no stored state, but resets
   * the counter behind `lastEntryWork`.
   */
  estimateWork({ stamp, batches }: Pick<AppliedEntry, 'stamp' | 'batches'>): number {
    const estimate = new EntryEstimate(this.#keyspace);
    const logTime = Math.max(stamp ?? 0, this.#state.logTime);
    this.#keyspace.work.beginEntry();
    estimate.addExpiries(this.#leaseExpiry, logTime);
    estimate.addExpiries(this.#expiry, logTime);
    for (const command of batches.flatMap(({ commands }) => commands)) {
      // Only write commands have a principal.
      const isValid =
        'principal' in command && invalidReason(command, this.#definitionKinds) === undefined;
      if (isValid) estimate.addCommand(command);
    }
    return estimate.work;
  }

  /**
   * Used to recover a store whose log may have lost its last entries. Skips the revisions and ids
   * that those entries may have issued, and leaves values unchanged. The call takes one log index,
   * like an applied entry.
   *
   * The revision jumps to `first`, and earlier revisions become unreadable. The ids of sessions,
   * leases and uploads continue above `idBase`. It includes `raiseToFloor`.
   */
  skipLostEntries(first: Revision, idBase: number): void {
    this.raiseToFloor();
    this.#keyspace.skipIdsTo(idBase);
    this.#keyspace.retention.jumpToRevision(first);
    this.#keyspace.features.startedOver('recovery');
    this.#state.save(this.#store);
  }

  /** For a store that no other process works on. The call takes one log index. */
  raiseToFloor(): void {
    const state = this.#state;
    state.appliedIndex = logIndex(state.appliedIndex + 1);
    this.#raiseLevel({ kind: 'raise-level', level: LEVEL_FLOOR, sessions: 'any' });
    state.save(this.#store);
  }

  /**
   * Applies a batch at most once, and returns its encoded outcomes. `position` is the index of its
   * first command among all commands of the entry.
   */
  #applyBatch(batch: Batch, position: number): Uint8Array {
    if (batch.session === NO_SESSION) return this.#applyCommands(batch, position);
    // A batch with malformed sequence numbers is answered as stale, so that apply does not throw
    // (invariant 4).
    if (!isCount(batch.batchNo) || !isCount(batch.doneBelow)) return STALE;
    const session = this.#sessions.findLive(batch.session);
    if (session === undefined) return SESSION_EXPIRED;
    // A batch that must not be applied is answered at once. A duplicate gets its stored outcomes.
    const earlyAnswer = this.#sessions.answerWithoutApplying(session, batch);
    if (earlyAnswer !== undefined) return earlyAnswer;
    this.#isSessionPaused = this.#sessions.isPaused(session, batch);
    this.#batchHasDeferred = false;
    const outcomes = this.#applyCommands(batch, position);
    // Pause the session if this batch had a deferred command or used up the work budget. The
    // session's later writes are then deferred until the gateway has this batch's outcome, so they
    // cannot overtake the deferred ones.
    const shouldPauseSession = this.#batchHasDeferred || this.#keyspace.work.mustDeferFurtherWork;
    this.#sessions.recordApplied(session, batch, outcomes, shouldPauseSession);
    return outcomes;
  }

  #applyCommands(batch: Batch, firstPosition: number): Uint8Array {
    const { commands } = batch;
    const writer = this.#outcomeWriter;
    beginApplied(writer, commands.length);
    const { work } = this.#keyspace;
    const spentBeforeBatch = work.spent;
    const costliest = { position: 0, work: 0 };
    let position = firstPosition;
    for (const command of commands) {
      if (this.#state.revision >= this.#stopAtRevision) break;
      const spentBefore = work.spent;
      if (batch.session === NO_SESSION && command.kind !== 'register-session') {
        encodeOutcome(writer, this.#rejectedAsInvalid('only a registration needs no session'));
      } else {
        this.#applyCommand(command, position);
      }
      if (work.spent - spentBefore > costliest.work) {
        costliest.work = work.spent - spentBefore;
        costliest.position = position - firstPosition;
      }
      position += 1;
      this.#progress?.step();
    }
    const isHeavy =
      costliest.work >= HEAVY_COMMAND_WORK || work.spent - spentBeforeBatch >= STEP_WORK_BUDGET;
    if (isHeavy && this.#state.featureLevel >= HEAVY_WRITES_LEVEL) {
      const hasRivals = this.#sessions.hasRivals(batch.session);
      encodeHeavyCommand(writer, { position: costliest.position, hasRivals });
    }
    return writer.finishCopy();
  }

  /**
   * Applies one command, and appends its outcome to `#outcomeWriter`. `position` is the command's
   * index among all commands of the entry.
   */
  #applyCommand(command: Command, position: number): void {
    const writer = this.#outcomeWriter;
    switch (command.kind) {
      case 'register-session':
        encodeOutcome(writer, this.#registerSession(command, position));
        return;
      case 'keep-alive':
        // There is nothing to do, because every applied batch renews its session.
        encodeOutcome(writer, { kind: 'kept-alive' });
        return;
      case 'raise-level':
        encodeOutcome(writer, this.#raiseLevel(command));
        return;
      case 'malformed':
        encodeOutcome(writer, this.#rejectedAsInvalid(command.reason));
        return;
      default:
        if (this.#mustDefer(command)) return this.#defer();
        this.#keyspace.attributor.beginCommand(command.principal, command.message);
        this.#applyWriteOnce(command);
        this.#keyspace.attributor.endCommand();
    }
  }

  /**
   * Whether the command must be deferred, so that its gateway sends it again. That happens when the
   * entry's work budget is used up, or the session is still paused after such an entry.
   *
   * A lease's keep-alive is never deferred: it causes no further work, and its lease must not
   * expire because of other clients' load.
   */
  #mustDefer({ kind }: WriteCommand): boolean {
    return (
      (this.#isSessionPaused || this.#keyspace.work.mustDeferFurtherWork) &&
      kind !== 'lease-keep-alive'
    );
  }

  #defer(): void {
    this.#batchHasDeferred = true;
    encodeOutcome(this.#outcomeWriter, deferred(this.#state.revision));
  }

  /**
   * Validates and applies a write. A retry with the same idempotency key gets the remembered
   * outcome instead.
   */
  #applyWriteOnce(command: WriteCommand): void {
    const writer = this.#outcomeWriter;
    const type = writeTypeOf(command.kind);
    if (this.#needsHigherLevel(command)) {
      encodeOutcome(writer, this.#rejected(RejectCode.featureLevel, LEVEL_TOO_LOW_DETAIL));
      return;
    }
    const invalid = invalidReason(command, this.#definitionKinds);
    if (invalid !== undefined) {
      encodeOutcome(writer, this.#rejectedAsInvalid(invalid));
      return;
    }
    const { revision: access } = this.#keyspace.access;
    // `allowedBy` is the revision of the access rules under which the gateway authorized the
    // command.
    if ((command.allowedBy ?? 0) < access) {
      encodeOutcome(writer, accessChanged(this.#state.revision, access));
      return;
    }
    const refusal = this.#keyspace.features.refuseCommand(command);
    if (command.idempotencyKey === undefined) {
      encodeOutcome(writer, refusal ?? type.apply(this.#keyspace, command));
      return;
    }
    const { principal, namespace, idempotencyKey, digest } = command;
    const tableKey = idempotencyTableKey(principal, namespace, idempotencyKey);
    const remembered = this.#idempotency.find(tableKey);
    // The remembered outcome takes precedence: the retry of an applied write gets its outcome, even
    // if a feature would refuse it now.
    if (remembered !== undefined) {
      if (remembered.digest === digest) {
        writer.raw(remembered.outcome);
      } else {
        const detail = 'the idempotency key was used for another request';
        encodeOutcome(writer, this.#rejected(RejectCode.idempotencyConflict, detail));
      }
      return;
    }
    if (refusal !== undefined) {
      encodeOutcome(writer, refusal);
      return;
    }
    const start = writer.length;
    const outcome = type.apply(this.#keyspace, command);
    encodeOutcome(writer, outcome);
    // A transient refusal is not remembered, so that a retry can succeed once the cause is gone.
    if (outcome.kind === 'rejected' && TRANSIENT_REFUSALS.has(outcome.code)) return;
    this.#idempotency.remember(tableKey, idempotencyKey, digest, writer.view().subarray(start));
  }

  #needsHigherLevel(command: WriteCommand): boolean {
    const { featureLevel } = this.#state;
    // `FEATURE_LEVEL` is the highest level that this build knows, so no command needs more.
    if (featureLevel >= FEATURE_LEVEL) return false;
    if (command.kind !== 'change-definition') return requiredLevelOf(command) > featureLevel;
    // The level that a definition needs depends on its kind and body, so it is looked up here and
    // passed to `requiredLevelOf`.
    const level = levelOfChange(this.#definitionKinds, command);
    return requiredLevelOf({ ...command, level }) > featureLevel;
  }

  #registerSession(command: RegisterSessionCommand, position: number): Outcome {
    const { featureLevel } = this.#state;
    // `knows` is the highest feature level that the gateway supports. A gateway that does not send
    // it counts as level 1.
    if ((command.knows ?? 1) < featureLevel) {
      const detail = `the cluster has feature level ${featureLevel}: upgrade this gateway`;
      return this.#rejected(RejectCode.featureLevel, detail);
    }
    const invalid = invalidSession(command);
    if (invalid !== undefined) return this.#rejectedAsInvalid(invalid);
    // An id may be derived from the entry's index and `position`, so an entry has only
    // `IDS_PER_ENTRY` ids to give out.
    if (position >= IDS_PER_ENTRY) return this.#rejectedAsInvalid('too many commands in one entry');
    const session = this.#state.nextId(position);
    if (!isCount(session)) return this.#rejectedAsInvalid('no session ids are left');
    this.#sessions.register(session, command.ttlMs);
    return { kind: 'session-registered', session };
  }

  /**
   * Raises the feature level. Afterwards, gateways may get results that older builds cannot read.
   * So the command lists the `sessions` whose gateways know the level, and is rejected if any other
   * session is live. 'any' skips this check.
   */
  #raiseLevel({ level, sessions }: RaiseLevelCommand): Outcome {
    if (level > FEATURE_LEVEL) return this.#rejectedAsInvalid('an unknown feature level');
    const upgradedSessions = sessions === 'any' ? undefined : new Set(sessions);
    const unlistedSession =
      upgradedSessions && this.#sessions.liveIds(Infinity).find((id) => !upgradedSessions.has(id));
    if (unlistedSession !== undefined) {
      const detail = `session ${unlistedSession} may belong to a gateway that does not know level ${level}`;
      return this.#rejected(RejectCode.featureLevel, detail);
    }
    const { featureLevel: before } = this.#state;
    this.#state.featureLevel = Math.max(before, level);
    this.#keyspace.retention.onLevelRaised(before);
    return { kind: 'level-raised', level: this.#state.featureLevel };
  }

  #rejectedAsInvalid(reason: string): Outcome {
    return this.#rejected(RejectCode.invalidArgument, reason);
  }

  #rejected(code: RejectCode, detail: string): Outcome {
    return rejected(code, this.#state.revision, detail);
  }
}

/** The result of applying an entry. */
export class AppliedResult {
  /**
   * Outcomes of the batches in order, as `decodeOutcomes` reads them. The session table stores the
   * same bytes.
   */
  readonly encoded: readonly Uint8Array[];
  /** The revision after the entry. */
  readonly revision: Revision;

  constructor(encoded: readonly Uint8Array[], revision: Revision) {
    this.encoded = encoded;
    this.revision = revision;
  }

  /** Decodes at every call. For tests and diagnostics, not for the path of a write. */
  get outcomes(): readonly BatchOutcome[] {
    return this.encoded.map(decodeOutcomes);
  }
}
