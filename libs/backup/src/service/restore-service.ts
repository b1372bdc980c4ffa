/**
 * Runs restores one at a time, and never concurrently with other backup jobs. A restore interrupted
 * by a shutdown resumes after the next start, but only in the cluster in which it began, within
 * `RESUME_MS_MAX`, and if no other node has run the backup service since.
 *
 * A restore rebuilds the backed-up state in a temporary "scratch" store, and then writes what
 * differs to the cluster. The request and its progress are saved in a file, the checkpoint. A dry run
 * has no checkpoint, and gives way to the next request.
 *
 * The service starts in two steps: `load` reads the checkpoint, and `start` acts on it. Requests
 * can arrive between the two.
 */
import { join } from 'node:path';
import { Definitions, LINEARIZABLE, type LogClock } from '@kvstore/cluster-client';
import {
  type CancelRequest,
  failure,
  isFailure,
  type RestorePhase,
  type RestoreRequest,
  type RestoreState,
} from '@kvstore/contract';
import type { ApplyFeature } from '@kvstore/state-machine';
import type { Clock, Timers } from '@kvstore/std';
import { BackupError } from '../backup-error.ts';
import type { BackupKey } from '../objects/backup-key.ts';
import type { Protection } from '../repository/backup-record.ts';
import { type ClusterCalls, RESTORE_ORIGIN, unavailableError } from '../restore/cluster-writes.ts';
import { ClusterTarget } from '../restore/cluster-target.ts';
import { Retrier } from '../restore/retry.ts';
import { hasEnded, readCheckpoint, type RestoreCheckpoint } from '../restore/restore-checkpoint.ts';
import { RestoreProgress } from '../restore/restore-progress.ts';
import { removeScratch, type RestoreOptions, runRestore } from '../restore/run-restore.ts';
import { protectionIn } from '../restore/source-protection.ts';
import {
  clearMarks,
  decodeMarks,
  describeUnfinished,
  UNFINISHED_RESTORE_KIND,
} from '../restore/unfinished-restores.ts';
import type { WorkRoom } from '../work-room.ts';
import type { BackupTarget } from '../target/backup-target.ts';
import type { BackupNotice } from './backup-notice.ts';
import { withTimeout } from './with-timeout.ts';
import type { Jobs } from './jobs.ts';

export interface RestoreServiceOptions {
  readonly target: BackupTarget;
  readonly keys: readonly BackupKey[];
  /** The cluster that is restored into. */
  readonly clusterId: string;
  /** Id of the history (a series of backups with their archived log) that this cluster writes to. */
  readonly ownHistoryId: () => Promise<string>;
  /** Whether another node's backup service has run for the cluster since this one last did. */
  readonly wasTakenOver: () => Promise<boolean>;
  readonly archiveError: RestoreOptions['archiveError'];
  readonly client: ClusterCalls;
  /** The features of the state machine, as the cluster's storages have them. */
  readonly features: readonly ApplyFeature[];
  readonly memoryLimit?: number | undefined;
  /** Whether the cluster encrypts its data at rest. */
  readonly isEncrypted: boolean;
  /** The queue that runs one job at a time. Shared with the backups of the same target. */
  readonly jobs: Jobs;
  /** Absolute path of the folder for restore checkpoints and scratch stores. */
  readonly folder: string;
  readonly room: WorkRoom;
  readonly clock: Clock;
  /** Decides which keys have expired. */
  readonly logClock: Pick<LogClock, 'wallMs' | 'sync'>;
  readonly timers: Timers;
  readonly onNotice: (notice: BackupNotice) => void;
  /** Called on a bug. The process must stop. */
  readonly onFatal: (error: unknown) => void;
}

/** A restore interrupted for longer than this is not resumed, because the cluster may be in use again. */
const RESUME_MS_MAX = 24 * 3_600_000;
/**
 * A ticket lets a caller without credentials check a restore's progress. It stays valid this long
 * after the restore has ended.
 */
const TICKET_VALID_MS = 10 * 60_000;
/** How long `restore` waits for an early refusal before it returns. */
const REFUSAL_WAIT_MS = 2_000;
const REFUSAL_POLL_MS = 20;
/** Timeout for stopping: the target may hang, and the rest of the process also needs time to stop. */
const STOP_TIMEOUT_MS = 3_000;
/** The phases in which a restore has not changed the cluster yet. */
const READ_ONLY_PHASES: readonly RestorePhase[] = [
  'waiting',
  'choosing',
  'reading',
  'replaying',
  'comparing',
];
const MARKS_TIMEOUT_MS = 500;
/** The marks must also be readable without a leader, as backups can be made then. */
const EVENTUAL = { consistency: { kind: 'eventual' }, minRevision: undefined } as const;

interface Run {
  readonly progress: RestoreProgress;
  readonly cancelled: AbortController;
  readonly job: Promise<void>;
}

export class RestoreService {
  readonly #options: RestoreServiceOptions;
  readonly #stopping = new AbortController();
  /** The running or last restore. */
  #progress: RestoreProgress | undefined;
  /** The running or last dry run. */
  #preview: RestoreProgress | undefined;
  #lastUnfinished: readonly string[] = [];
  /** The checkpoint that `load` found. It stands in for `#progress` until `start` clears it. */
  #checkpointBeforeStart: RestoreCheckpoint | undefined;
  /** Set from when a restore or dry run is queued until its job has ended, including the cleanup. */
  #current: Run | undefined;

  constructor(options: RestoreServiceOptions) {
    this.#options = options;
  }

  /**
   * Reads the checkpoint without changing anything. Call it before the first request, so that
   * `state` shows the last restore even before `start`.
   */
  async load(): Promise<void> {
    this.#checkpointBeforeStart = await this.#readCheckpoint();
  }

  /** Resumes an interrupted restore. */
  async start(): Promise<void> {
    const { clock } = this.#options;
    const savedCheckpoint = await this.#readCheckpoint();
    this.#checkpointBeforeStart = undefined;
    if (savedCheckpoint === undefined || this.#progress !== undefined) return;
    const progress = new RestoreProgress(this.#checkpointPath, savedCheckpoint, clock);
    this.#progress = progress;
    if (hasEnded(savedCheckpoint)) return;
    const isRecent = Math.abs(clock.wallMs() - savedCheckpoint.savedMs) < RESUME_MS_MAX;
    if (isRecent) this.#enqueue(progress, 'resumed');
    else await this.#finishRestore(progress, tooOldError(savedCheckpoint));
  }

  /** A running restore resumes after the next start. */
  async stop(): Promise<void> {
    this.#stopping.abort(new Stopped());
    // Do not wait for a restore that is still queued, because the jobs ahead of it may take long.
    const run = this.#current;
    if (run === undefined || run.progress.checkpoint.state.phase === 'waiting') return;
    await withTimeout(run.job, STOP_TIMEOUT_MS, this.#options.timers);
  }

  /** The state of the running restore, or else of the last one. */
  get state(): RestoreState | undefined {
    const savedCheckpoint = this.#progress?.checkpoint ?? this.#checkpointBeforeStart;
    if (savedCheckpoint === undefined) return undefined;
    const isTicketExpired =
      hasEnded(savedCheckpoint) &&
      this.#options.clock.wallMs() - savedCheckpoint.savedMs > TICKET_VALID_MS;
    return {
      ...savedCheckpoint.state,
      ticketHash: isTicketExpired ? undefined : savedCheckpoint.request.ticketHash,
    };
  }

  get isRunning(): boolean {
    return this.#progress !== undefined && !hasEnded(this.#progress.checkpoint);
  }

  get preview(): RestoreState | undefined {
    return this.#preview?.checkpoint.state;
  }

  /** Describes the restores that have stopped halfway. Without an answer, returns the last known ones. */
  async unfinished(): Promise<readonly string[]> {
    const definitions = new Definitions(this.#options.client, RESTORE_ORIGIN.principal);
    const found = await definitions.list(UNFINISHED_RESTORE_KIND, MARKS_TIMEOUT_MS, EVENTUAL);
    if (!isFailure(found)) this.#lastUnfinished = decodeMarks(found).map(describeUnfinished);
    return this.#lastUnfinished;
  }

  /** Returns undefined without an answer. A restore then finds the protection in the log. */
  async protection(): Promise<Protection | undefined> {
    const answer = await this.#options.client.query(
      { kind: 'access' },
      LINEARIZABLE,
      MARKS_TIMEOUT_MS,
    );
    return isFailure(answer) ? undefined : protectionIn(answer.result);
  }

  /**
   * Ends the running restore or dry run, and waits briefly for that. Rejects with `BackupError` if the
   * marks cannot be removed.
   */
  async cancel({ accepts }: Pick<CancelRequest, 'accepts'>): Promise<void> {
    const { client, clock, timers } = this.#options;
    // An interrupted restore must be resumed before it can be cancelled.
    if (this.#checkpointBeforeStart !== undefined) await this.start();
    await this.#cancelCurrent();
    if (!accepts) return;
    if (this.#current !== undefined) throw busyError();
    const retrier = new Retrier({ clock, timers, signal: this.#stopping.signal, waitMsMax: 0 });
    await clearMarks(new ClusterTarget({ client, clock, retrier }), {});
  }

  /**
   * Queues a restore or a dry run. Resolves once it is past its read-only phases, or after `REFUSAL_WAIT_MS`.
   * Rejects with `BackupError` if the restore is refused by then, before any change. Later outcomes
   * appear in `state`.
   */
  async restore(request: RestoreRequest): Promise<void> {
    const { clock, clusterId } = this.#options;
    // The previous restore is reported as ended while it is still removing its files. Wait for that
    // cleanup, so that a request that follows at once is not refused as BUSY.
    if (this.#current && hasEnded(this.#current.progress.checkpoint)) await this.#current.job;
    if (this.#current?.progress === this.#preview) await this.#cancelCurrent();
    // An interrupted restore that `start` has yet to resume also counts as running.
    const isInterrupted =
      this.#checkpointBeforeStart !== undefined && !hasEnded(this.#checkpointBeforeStart);
    if (this.#current !== undefined || isInterrupted) throw busyError();
    const savedMs = clock.wallMs();
    const state = { ...INITIAL_STATE, since: new Date(savedMs).toISOString() };
    const checkpoint = { clusterId, request, state, savedMs };
    const isPreview = request.kind === 'restore-preview';
    const progress = new RestoreProgress(
      isPreview ? undefined : this.#checkpointPath,
      checkpoint,
      clock,
    );
    if (isPreview) this.#preview = progress;
    else this.#progress = progress;
    this.#enqueue(progress, 'new');
    // Watch the first phases briefly, so that an early refusal reaches the caller as an error.
    const deadlineMs = clock.monotonicMs() + REFUSAL_WAIT_MS;
    const isPreparing = (): boolean => READ_ONLY_PHASES.includes(progress.checkpoint.state.phase);
    while (isPreparing() && clock.monotonicMs() < deadlineMs) await this.#pause();
    if (progress.failureBeforeAnyChange !== undefined) throw progress.failureBeforeAnyChange;
  }

  /** Returns undefined if there is no checkpoint, or if it belongs to a restore into another cluster. */
  async #readCheckpoint(): Promise<RestoreCheckpoint | undefined> {
    const { clusterId } = this.#options;
    const savedCheckpoint = await readCheckpoint(this.#checkpointPath);
    // A checkpoint of version 0.3 or earlier has no cluster id, and counts as this cluster's.
    return (savedCheckpoint?.clusterId ?? clusterId) === clusterId ? savedCheckpoint : undefined;
  }

  get #checkpointPath(): string {
    return join(this.#options.folder, 'restore.json');
  }

  get #scratchPath(): string {
    return join(this.#options.folder, 'scratch');
  }

  #pause(): Promise<void> {
    return new Promise((resolve) => void this.#options.timers.after(REFUSAL_POLL_MS, resolve));
  }

  #enqueue(progress: RestoreProgress, origin: 'new' | 'resumed'): void {
    const cancelled = new AbortController();
    const job = this.#options.jobs
      .run('restore', async () => {
        // It was cancelled in the queue.
        if (hasEnded(progress.checkpoint)) return;
        await this.#run(progress, origin, cancelled.signal);
      })
      .catch(this.#options.onFatal)
      .finally(() => {
        if (this.#current?.job === job) this.#current = undefined;
      });
    this.#current = { progress, cancelled, job };
  }

  async #cancelCurrent(): Promise<void> {
    if (this.#current === undefined) return;
    const { progress, cancelled, job } = this.#current;
    const error = cancelledError(progress.checkpoint);
    cancelled.abort(error);
    const { jobs, timers } = this.#options;
    if (jobs.running?.kind === 'restore') {
      await withTimeout(job, STOP_TIMEOUT_MS, timers);
    } else if (!hasEnded(progress.checkpoint)) {
      // The jobs ahead of it may take long.
      const finished = this.#finishRestore(progress, error);
      this.#current = { progress, cancelled, job: finished };
      await finished;
      if (this.#current?.job === finished) this.#current = undefined;
    }
  }

  /** Rejects only on a bug. */
  async #run(
    progress: RestoreProgress,
    origin: 'new' | 'resumed',
    cancelled: AbortSignal,
  ): Promise<void> {
    const { client, clock, logClock, timers, onNotice } = this.#options;
    const signal = AbortSignal.any([this.#stopping.signal, cancelled]);
    const retrier = new Retrier({ clock, timers, signal });
    const beganMs = clock.monotonicMs();
    try {
      signal.throwIfAborted();
      if (origin === 'resumed' && (await this.#options.wasTakenOver())) throw supersededError();
      // A resumed restore keeps its scratch store.
      if (origin === 'new') await removeScratch(this.#scratchPath);
      await progress.save();
      progress.beginPhase('choosing');
      await retrier.run(async () => {
        const isSynced = await logClock.sync();
        if (!isSynced) throw unavailableError(failure('NO_LEADER', 'no leader is responding'));
      });
      await runRestore({
        ...this.#options,
        // `runRestore` expects the id of the cluster's current history in this field.
        clusterId: await this.#options.ownHistoryId(),
        cluster: new ClusterTarget({ client, clock: logClock, retrier }),
        progress,
        scratch: {
          folder: this.#scratchPath,
          features: this.#options.features,
          memoryLimit: this.#options.memoryLimit,
          clock: logClock,
          timers,
        },
        signal,
      });
      await this.#finishRestore(progress);
      if (progress.checkpoint.request.kind === 'restore-preview') return;
      onNotice({
        kind: 'restored',
        state: progress.checkpoint.state,
        ms: clock.monotonicMs() - beganMs,
      });
    } catch (error) {
      if (error instanceof Stopped) return;
      if (!(error instanceof BackupError)) throw error;
      await this.#finishRestore(progress, error);
    }
  }

  async #finishRestore(progress: RestoreProgress, error?: BackupError): Promise<void> {
    if (error !== undefined) {
      progress.fail(error);
      if (progress.checkpoint.request.kind === 'restore')
        this.#options.onNotice(
          progress.failureBeforeAnyChange === undefined
            ? { kind: 'failed', job: 'restore', error, againInMs: undefined }
            : { kind: 'refused', error },
        );
    }
    // A failed save is ignored: the state is served from memory, and the next restore reuses the
    // folder.
    await progress.save().catch(() => undefined);
    await removeScratch(this.#scratchPath).catch(() => undefined);
  }
}

class Stopped extends Error {
  override readonly name = 'Stopped';
}

/** `done` counts the units that the current phase has completed, and `of` is their total. */
const INITIAL_STATE = {
  phase: 'waiting',
  done: 0,
  of: undefined,
  source: undefined,
  keys: 0,
  expiredKeys: 0,
  leasedKeys: 0,
  newRevision: undefined,
  trouble: undefined,
} as const;

/**
 * The error for an interrupted restore if another node has run the backup service in the meantime.
 * Resuming is unsafe: that node may have restored the cluster, and clients may be using it again.
 */
function supersededError(): BackupError {
  return new BackupError(
    'BUSY',
    'a restore was interrupted, and another node has run the backup service since',
    'If it is still wanted, run it again.',
  );
}

function busyError(): BackupError {
  const remedy = 'Wait until it has finished, or stop it with `kvstore backup cancel`.';
  return new BackupError('BUSY', 'a restore is already running', remedy);
}

function cancelledError({ isChanging }: RestoreCheckpoint): BackupError {
  const message = 'the restore was cancelled';
  if (isChanging !== true) return new BackupError('CANCELLED', message, '');
  const state = 'each key has its old or its restored value';
  return new BackupError('CANCELLED', `${message}, and ${state}`, 'Run it again to finish it.');
}

function tooOldError({ savedMs }: RestoreCheckpoint): BackupError {
  return new BackupError(
    'BUSY',
    `a restore was interrupted at ${new Date(savedMs).toISOString()}, and is too old to resume`,
    'Run it again to finish it.',
  );
}
