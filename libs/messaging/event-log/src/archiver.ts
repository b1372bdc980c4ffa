/**
 * Appends the committed log to JetStream while this node is the leader, so that a storage can catch
 * up from there. An epoch is one generation of the archive, and has its own stream. The archiver
 * only requests an epoch: the leader proposes it, and a later step sees that it has begun.
 *
 * There is one loop, with one message in flight. Nothing waits for the archiver: if JetStream is
 * slow, full, off or unreachable, the archive lags and reports that. The leader supplies the
 * committed entries, and retains those that are not archived yet, within the size limits of its
 * log.
 *
 * Invariants
 *   1. A message is appended only right after the message before it, whose last entry is known to
 *      be in our log. So a stream holds the log from some entry on, each entry once.
 *   2. If the end of the stream is in doubt, for example after an append without an
 *      acknowledgement, it is inspected before the next append. The stream is also inspected every
 *      `inspectPeriodMs`.
 *   3. A missing or damaged stream (a "loss") is never repaired or emptied. The next epoch gets a
 *      new stream, with as much of the log as a stream may hold.
 *   4. A loss counts only if it is seen again after `confirmLossMs`, while this node still leads in
 *      the same term. So no epoch begins because of a deposed leader's stale view, or because the
 *      NATS server is still starting. `EpochBudget` limits how often a loss begins an epoch.
 *   5. When a stream is full, the next epoch begins, and its stream continues the log. Only the
 *      current stream and the one before it are kept. Older ones ("former streams") are deleted.
 *   6. All messages of a stream are under one master key, or all are plain text. When that would
 *      change, the next epoch begins, as for a full stream.
 */
import type { NatsConnection } from 'nats';
import type { FrameCodec } from '@kvstore/contract';
import type { Keyring } from '@kvstore/encryption';
import type { ArchiveSource, ArchiveState } from '@kvstore/sequencer';
import {
  assert,
  backoffMs,
  type Clock,
  logIndex,
  type LogIndex,
  type Random,
  type Timer,
  type Timers,
} from '@kvstore/std';
import { areConsecutive, entriesForNextMessage, sealMessage } from './archive-message.ts';
import { type ArchiverConfig, defaultArchiverConfig } from './archiver-config.ts';
import {
  type ArchiverCounters,
  type ArchiverEvent,
  ArchiverPhase,
  type ArchiverStatus,
} from './archiver-report.ts';
import { EpochBudget } from './epoch-budget.ts';
import { FormerStreams } from './former-streams.ts';
import { inspectStream, Loss } from './inspection.ts';
import { type AppendResult, LogStreams, type StreamEnd, type Unavailable } from './log-streams.ts';
import { StreamErrorKind } from './stream-error.ts';
import {
  archivedIndexOf,
  newTenure,
  type OpenStream,
  currentStream,
  type Tenure,
} from './tenure.ts';

export interface ArchiverOptions {
  /**
   * The leader's committed log. `source.state` is undefined unless this node leads and has
   * committed an entry in its term. The state's `epoch` is 0 until the first epoch begins.
   */
  readonly source: ArchiveSource;
  /** Owned by the caller, which closes it after `stop`. */
  readonly connection: NatsConnection;
  readonly cluster: string;
  readonly group: string;
  /** Signs frames as this consensus process. */
  readonly frames: FrameCodec;
  readonly keyring?: Keyring | undefined;
  /** With a keyring, the archiver waits while this returns false. */
  readonly mayEncrypt?: () => boolean;
  readonly clock: Clock;
  readonly timers: Timers;
  readonly random: Random;
  readonly config?: Partial<ArchiverConfig>;
  /** Called once per cause, not per attempt. */
  readonly onEvent?: (event: ArchiverEvent) => void;
  /** Called if the log could not be read, or an invariant is broken. */
  /** The most that one stream may take of the disk at present. Default: no limit. */
  readonly roomBytes?: () => number;
  readonly onFatal: (error: unknown) => void;
}

/** The result of a loop step: the milliseconds until the next step, or `WAIT_FOR_ENTRIES`. */
type Pause = number | typeof WAIT_FOR_ENTRIES;
const WAIT_FOR_ENTRIES = 'wait-for-entries';
const NO_PAUSE = 0;

/**
 * The bytes that the server stores for a message besides its frame: subject, headers, its own
 * record.
 */
const MESSAGE_OVERHEAD_BYTES = 512;

/** If less than this was committed during a pause, the next pause is the longer one. */
const LIGHT_LOAD_BYTES = 64 * 1024;

const STOP_MS_MAX = 1_000;

export class Archiver {
  readonly counters: ArchiverCounters = {
    messages: 0,
    entries: 0,
    bytes: 0,
    inspections: 0,
    misplaced: 0,
    losses: 0,
    epochsBegun: 0,
    deleted: 0,
    errors: new Map(),
  };
  readonly #options: ArchiverOptions;
  readonly #config: ArchiverConfig;
  readonly #streams: LogStreams;
  readonly #formerStreams: FormerStreams;
  readonly #epochBudget: EpochBudget;
  #phase: ArchiverPhase = ArchiverPhase.stopped;
  /**
   * The state of this node's current term as leader:
   *   - `requestedEpoch`: the epoch that this leader has requested.
   *   - `requestedStartIndex`: the first log index of that epoch.
   *   - `cleanedUpEpoch`: the last epoch in which the former streams were deleted, or 0.
   *   - `suspectedAtMs`: when the stream was first found missing or damaged.
   *   - `stream.sequence`: the number of the stream's last message, or 0 if the stream is empty.
   *   - `stream.next`: the first log index that the stream lacks.
   */
  #tenure: Tenure | undefined;
  /** The configured size of a stream, or less while the disk is short of space. */
  #streamBytesMax: number;
  #consecutiveFailures = 0;
  /** What was appended since the archive was last up to date. */
  #bytesSincePause = 0;
  #loop: Promise<void> | undefined;
  #stopped = false;
  #endPause: (() => void) | undefined;

  constructor(options: ArchiverOptions) {
    this.#options = options;
    this.#config = { ...defaultArchiverConfig, ...options.config };
    this.#streamBytesMax = this.#config.streamBytesMax;
    const { connection, cluster, group } = options;
    const { callTimeoutMs, epochPauseMsMin, epochPauseMsMax } = this.#config;
    this.#streams = new LogStreams({ connection, cluster, group, callTimeoutMs });
    this.#formerStreams = new FormerStreams({
      streams: this.#streams,
      streamBytesMax: () => this.#streamBytesMax,
      counters: this.counters,
      emit: (event) => this.#emit(event),
    });
    this.#epochBudget = new EpochBudget(epochPauseMsMin, epochPauseMsMax);
  }

  start(): void {
    assert(this.#loop === undefined, 'an archiver must not be started twice');
    this.#phase = ArchiverPhase.idle;
    this.#loop = this.#run().catch((error: unknown) => {
      if (!this.#stopped) this.#options.onFatal(error);
    });
  }

  /** Nothing is appended afterwards. A call in progress is awaited for a second at most. */
  async stop(): Promise<void> {
    this.#stopped = true;
    this.#phase = ArchiverPhase.stopped;
    this.#endPause?.();
    let timer: Timer | undefined;
    const timeout = new Promise<void>((resolve) => {
      timer = this.#options.timers.after(STOP_MS_MAX, resolve);
    });
    await Promise.race([this.#loop, timeout]);
    timer?.cancel();
  }

  /**
   * Interrupts the current pause, so that a change of the master key is noticed without new
   * entries.
   */
  wake(): void {
    this.#endPause?.();
  }

  status(): ArchiverStatus {
    const state = this.#options.source.state;
    const phase = this.#phase;
    if (state === undefined) {
      return { phase, epoch: 0, archivedIndex: logIndex(0), lagEntries: 0, streamBytes: 0 };
    }
    const { epoch, commitIndex } = state;
    const archivedIndex = archivedIndexOf(this.#tenure, state);
    const lagEntries = Math.max(0, commitIndex - archivedIndex);
    const streamBytes = currentStream(this.#tenure, state)?.bytes ?? 0;
    return { phase, epoch, archivedIndex, lagEntries, streamBytes };
  }

  /** The size of both streams. Only the leader knows it. */
  get storedBytes(): number {
    return this.status().streamBytes + this.#formerStreams.keptBytes;
  }

  async #run(): Promise<void> {
    while (!this.#stopped) {
      const seenCommitIndex = this.#options.source.state?.commitIndex;
      const pause = await this.#step();
      if (pause === WAIT_FOR_ENTRIES) await this.#waitForEntries(seenCommitIndex);
      else if (pause > NO_PAUSE) await this.#pause(pause);
    }
  }

  /**
   * Runs one step, which does the first of these that applies:
   *   1. Waits, if this node does not lead or encryption is undecided.
   *   2. Requests an epoch, if the requested one has not begun or there is none yet.
   *   3. Inspects the epoch's stream, if its end must be found or checked. This includes deleting
   *      former streams, and creating the stream of a new epoch.
   *   4. Appends one message, or requests the next epoch instead (invariants 5 and 6).
   */
  async #step(): Promise<Pause> {
    const { state } = this.#options.source;
    if (state === undefined) {
      this.#tenure = undefined;
      this.#phase = ArchiverPhase.idle;
      return WAIT_FOR_ENTRIES;
    }
    const { keyring, mayEncrypt } = this.#options;
    if (keyring !== undefined && mayEncrypt?.() === false) return this.#config.idlePauseMs;
    const tenure = this.#ensureTenure(state);
    if (state.epoch < tenure.requestedEpoch) {
      // The requested epoch has not begun yet. Request it again, because the leader may have
      // refused the earlier proposal.
      this.#options.source.beginEpoch();
      return this.#config.lingerMs;
    }
    if (state.epoch === 0) return this.#requestFirstEpoch(tenure);
    this.#followRoom(tenure);
    if (tenure.cleanedUpEpoch < state.epoch) return this.#deleteFormerStreams(tenure, state.epoch);
    const knownStream = currentStream(tenure, state);
    const isEndKnown = knownStream !== undefined && this.#nowMs() < knownStream.inspectAtMs;
    // Append only if the stream's end is known, no inspection is due, and the log still has the
    // next entry that the stream needs.
    return isEndKnown && knownStream.next >= state.firstIndex
      ? this.#append(tenure, knownStream, state)
      : this.#inspectOrCreateStream(tenure, knownStream, state);
  }

  /** A lower limit makes the former stream too large, and the next append begins an epoch. */
  #followRoom(tenure: Tenure): void {
    const bytesMax = Math.min(this.#config.streamBytesMax, this.#options.roomBytes?.() ?? Infinity);
    if (bytesMax < this.#streamBytesMax) tenure.cleanedUpEpoch = 0;
    this.#streamBytesMax = bytesMax;
  }

  #ensureTenure(state: ArchiveState): Tenure {
    if (this.#tenure?.term !== state.term) {
      this.#tenure = newTenure(state.term);
      this.#phase = ArchiverPhase.opening;
    }
    return this.#tenure;
  }

  // --- epochs and their streams -------------------------------------------------------------------

  /** Requests epoch 1, once JetStream is available. */
  async #requestFirstEpoch(tenure: Tenure): Promise<Pause> {
    const waitMs = this.#epochBudget.nextAtMs - this.#nowMs();
    if (waitMs > 0) return Math.min(waitMs, this.#config.retryMsMax);
    const probed = await this.#streams.probe();
    if (!this.#isStillLeader(tenure)) return NO_PAUSE;
    return probed.kind === 'unavailable'
      ? this.#backOff(probed)
      : this.#requestNextEpochFromTail(tenure, 0);
  }

  /**
   * Requests the epoch after `epoch`. The new stream starts as far back in the log as the size of
   * one stream allows.
   */
  #requestNextEpochFromTail(tenure: Tenure, epoch: number): Pause {
    this.#epochBudget.recordNewEpoch(this.#nowMs());
    const startIndex = this.#options.source.startIndexOfLastBytes(this.#streamBytesMax);
    return this.#requestNextEpochAt(tenure, epoch, startIndex);
  }

  /**
   * Requests the epoch after `epoch`, whose stream will start at `startIndex`. A later step creates
   * that stream, once the epoch has begun.
   */
  #requestNextEpochAt(tenure: Tenure, epoch: number, startIndex: LogIndex): Pause {
    this.#markAvailable(ArchiverPhase.opening);
    this.counters.epochsBegun += 1;
    tenure.requestedEpoch = epoch + 1;
    tenure.requestedStartIndex = startIndex;
    tenure.suspectedAtMs = undefined;
    this.#options.source.beginEpoch();
    return NO_PAUSE;
  }

  /**
   * Finds the end of the epoch's stream. Creates the stream if this leader has requested the epoch.
   */
  async #inspectOrCreateStream(
    tenure: Tenure,
    knownStream: OpenStream | undefined,
    state: ArchiveState,
  ): Promise<Pause> {
    // The stream may be created, or created again, if this leader requested its epoch and no append
    // has been acknowledged. No reader relies on such a stream.
    const hasRequestedEpoch = tenure.requestedEpoch === state.epoch;
    const isUnwritten = knownStream === undefined || knownStream.sequence === 0;
    const mayCreate = hasRequestedEpoch && isUnwritten;
    this.counters.inspections += 1;
    // Any other stream must still have all that this leader has seen in it.
    const acknowledgedEnd = mayCreate ? undefined : knownStream;
    // The verdict is `whole` if the stream is intact, `new` if it has never had a message, `lost`
    // if it is missing or damaged, and `undecided` if it cannot be checked against our log at the
    // moment.
    const verdict = await inspectStream(this.#streams, this.#options, state, acknowledgedEnd);
    if (!this.#isStillLeader(tenure)) return NO_PAUSE;
    switch (verdict.kind) {
      case 'unavailable':
        return this.#backOff(verdict);
      case 'undecided':
        return this.#config.lingerMs;
      case 'whole':
        return this.#adoptStream(tenure, state, verdict.end);
      case 'new': {
        if (!mayCreate) return this.#handleLoss(tenure, state, Loss.emptied);
        const next = logIndex(Math.max(state.firstIndex, tenure.requestedStartIndex));
        return this.#adoptStream(tenure, state, {
          created: verdict.created,
          sequence: 0,
          next,
          bytes: 0,
        });
      }
      case 'lost':
        return mayCreate && verdict.loss === Loss.missing
          ? this.#createStream(tenure, state)
          : this.#handleLoss(tenure, state, verdict.loss);
    }
  }

  /** Deletes former streams first, because the new one may need their space. */
  async #deleteFormerStreams(tenure: Tenure, epoch: number): Promise<Pause> {
    const deletion = await this.#formerStreams.deleteBefore(epoch);
    if (!this.#isStillLeader(tenure)) return NO_PAUSE;
    if (deletion !== 'done') return this.#backOff(deletion);
    tenure.cleanedUpEpoch = epoch;
    return NO_PAUSE;
  }

  async #createStream(tenure: Tenure, state: ArchiveState): Promise<Pause> {
    const creation = await this.#streams.create(state.epoch);
    if (!this.#isStillLeader(tenure)) return NO_PAUSE;
    if (creation.kind === 'unavailable') return this.#backOff(creation);
    // A stream of this name exists, with another configuration.
    if (creation.kind === 'occupied') return this.#handleLoss(tenure, state, Loss.occupied);
    // Only report the new stream. The next step inspects and adopts it.
    const stream = this.#streams.nameOf(state.epoch);
    this.#emit({ kind: 'stream-created', epoch: state.epoch, stream });
    return NO_PAUSE;
  }

  /**
   * Records the inspected end of the stream, where the next append continues. A takeover means that
   * the stream already has messages when this leader first sees it.
   */
  #adoptStream(tenure: Tenure, state: ArchiveState, end: StreamEnd): Pause {
    const { epoch } = state;
    const isTakeover = tenure.stream?.epoch !== epoch && end.sequence > 0;
    tenure.suspectedAtMs = undefined;
    tenure.stream = { ...end, epoch, inspectAtMs: this.#nowMs() + this.#config.inspectPeriodMs };
    this.#options.source.retainFrom(end.next);
    if (isTakeover) {
      const stream = this.#streams.nameOf(epoch);
      this.#emit({ kind: 'stream-continued', epoch, stream, next: end.next });
    }
    return NO_PAUSE;
  }

  /**
   * Handles a loss: a missing or damaged stream. At first this only returns a pause, after which
   * the stream is inspected again. The next epoch begins once the loss has lasted for
   * `confirmLossMs`, and the budget allows it (invariant 4).
   */
  #handleLoss(tenure: Tenure, state: ArchiveState, loss: Loss): Pause {
    this.#markAvailable(ArchiverPhase.lost);
    const nowMs = this.#nowMs();
    tenure.suspectedAtMs ??= nowMs;
    const confirmedAtMs = tenure.suspectedAtMs + this.#config.confirmLossMs;
    const waitMs = Math.max(confirmedAtMs, this.#epochBudget.nextAtMs) - nowMs;
    if (waitMs > 0) return Math.min(waitMs, this.#config.retryMsMax);
    this.counters.losses += 1;
    this.#emit({ kind: 'stream-lost', epoch: state.epoch, loss });
    return this.#requestNextEpochFromTail(tenure, state.epoch);
  }

  // --- entries ------------------------------------------------------------------------------------

  async #append(tenure: Tenure, stream: OpenStream, state: ArchiveState): Promise<Pause> {
    const { source, frames, keyring } = this.#options;
    const dataKey = keyring?.current();
    const masterKey = dataKey?.wrapped.masterKey;
    const hasMessages = stream.sequence > 0;
    // The master key has changed, or encryption was turned on (invariant 6).
    if (hasMessages && stream.masterKey !== masterKey) {
      return this.#requestNextEpochAt(tenure, stream.epoch, stream.next);
    }
    const { messageBytesMax, lingerMs, idlePauseMs } = this.#config;
    const beganAtMs = this.#nowMs();
    const readEntries =
      stream.next > state.commitIndex ? [] : await source.read(stream.next, messageBytesMax);
    assert(areConsecutive(readEntries, stream.next), 'the log was read with a gap');
    const entries = entriesForNextMessage(readEntries, messageBytesMax);
    const last = entries.at(-1);
    if (!this.#isStillLeader(tenure)) return NO_PAUSE;
    if (last === undefined) {
      this.#markAvailable(ArchiverPhase.archiving);
      return WAIT_FOR_ENTRIES;
    }
    // The stream is full (invariant 5).
    if (hasMessages && stream.bytes + messageBytesMax > this.#streamBytesMax) {
      return this.#requestNextEpochAt(tenure, stream.epoch, stream.next);
    }
    const frame = sealMessage(frames, tenure.term, entries, dataKey);
    const { epoch, sequence } = stream;
    const appendResult = await this.#streams.append(epoch, frame, stream);
    if (appendResult.kind !== 'appended')
      return this.#handleFailedAppend(tenure, stream, appendResult);
    this.#markAvailable(ArchiverPhase.archiving);
    this.counters.messages += 1;
    this.counters.entries += entries.length;
    this.counters.bytes += frame.length;
    const next = logIndex(last.index + 1);
    const bytes = stream.bytes + frame.length + MESSAGE_OVERHEAD_BYTES;
    tenure.stream = { ...stream, sequence: sequence + 1, next, bytes, masterKey };
    source.retainFrom(next);
    // If committed entries are left over, continue as soon as the rate limit allows. Otherwise
    // pause, so that new entries fill the next message.
    this.#bytesSincePause += frame.length;
    if (last.index < state.commitIndex) return this.#throttleMs(frame.length, beganAtMs);
    const isLightLoad = this.#bytesSincePause < LIGHT_LOAD_BYTES;
    this.#bytesSincePause = 0;
    return isLightLoad ? idlePauseMs : lingerMs;
  }

  /**
   * Handles an append whose outcome is unknown, or that was refused because the stream does not end
   * where the archiver expected ("misplaced").
   */
  #handleFailedAppend(
    tenure: Tenure,
    stream: OpenStream,
    appendResult: Exclude<AppendResult, { kind: 'appended' }>,
  ): Pause {
    // Make an inspection due at once (invariant 2).
    tenure.stream = { ...stream, inspectAtMs: 0 };
    if (appendResult.kind === 'unavailable') return this.#backOff(appendResult);
    this.counters.misplaced += 1;
    // Retry at once after a first failure.
    const hasFailedBefore = this.#consecutiveFailures > 0;
    const pauseMs = this.#countFailureAndGetPauseMs();
    return hasFailedBefore ? pauseMs : NO_PAUSE;
  }

  #throttleMs(bytes: number, beganAtMs: number): number {
    const minDurationMs = (bytes / this.#config.bytesPerSecondMax) * 1000;
    return Math.max(NO_PAUSE, minDurationMs - (this.#nowMs() - beganAtMs));
  }

  // --- timing and errors --------------------------------------------------------------------------

  #isStillLeader(tenure: Tenure): boolean {
    return !this.#stopped && this.#options.source.state?.term === tenure.term;
  }

  /** Records that the server has answered: enters `phase` and resets the backoff. */
  #markAvailable(phase: ArchiverPhase): void {
    if (this.#stopped) return;
    if (this.#phase === ArchiverPhase.unavailable) this.#emit({ kind: 'available' });
    this.#phase = phase;
    this.#consecutiveFailures = 0;
  }

  #backOff({ error, detail }: Unavailable): Pause {
    const { errors } = this.counters;
    errors.set(error, (errors.get(error) ?? 0) + 1);
    if (this.#stopped) return NO_PAUSE;
    // A refusal may mean that the server has no space, so try again to delete the former streams.
    if (error === StreamErrorKind.refused && this.#tenure !== undefined)
      this.#tenure.cleanedUpEpoch = 0;
    if (this.#phase !== ArchiverPhase.unavailable) {
      this.#emit({ kind: 'unavailable', error, detail });
    }
    this.#phase = ArchiverPhase.unavailable;
    return this.#countFailureAndGetPauseMs();
  }

  /**
   * The pause is random (full jitter). Its bound doubles with every failure in a row, up to
   * `retryMsMax`.
   */
  #countFailureAndGetPauseMs(): number {
    const { retryMsMin, retryMsMax } = this.#config;
    const boundMs = backoffMs(
      { pauseMsMin: retryMsMin, pauseMsMax: retryMsMax },
      this.#consecutiveFailures,
    );
    if (boundMs < retryMsMax) this.#consecutiveFailures += 1;
    return 1 + this.#options.random.below(Math.ceil(boundMs));
  }

  #emit(event: ArchiverEvent): void {
    if (!this.#stopped) this.#options.onEvent?.(event);
  }

  #nowMs(): number {
    return this.#options.clock.monotonicMs();
  }

  /**
   * Waits until the commit index passes `seenCommitIndex` or an inspection is due, then pauses
   * briefly to batch further entries.
   */
  async #waitForEntries(seenCommitIndex: LogIndex | undefined): Promise<void> {
    const { source } = this.#options;
    const { idlePauseMs, inspectPeriodMs } = this.#config;
    if (source.state?.commitIndex === seenCommitIndex) {
      await this.#pause(inspectPeriodMs, (resume) => source.onNextCommit(resume));
    }
    await this.#pause(idlePauseMs);
  }

  async #pause(delayMs: number, registerWakeup?: (resume: () => void) => void): Promise<void> {
    if (this.#stopped) return;
    let timer: Timer | undefined;
    await new Promise<void>((resolve) => {
      this.#endPause = resolve;
      registerWakeup?.(resolve);
      timer = this.#options.timers.after(delayMs, resolve);
    });
    this.#endPause = undefined;
    timer?.cancel();
  }
}
