/**
 * The main thread's side of the worker thread that builds, merges and hashes segment files. A
 * worker runs one task at a time. Builds (memtable flushes) go first, because writes may be waiting
 * for them. Merges come next, and hashes last. If the worker dies, its task fails, and the next
 * task starts a new worker. An idle worker does not keep the process alive.
 *
 * Builds and merges pause now and then, to leave CPU time for requests. The main thread turns the
 * pauses off, or cancels a running task, through a `WorkControl`. The control's state is in shared
 * memory, which a task carries to the worker in its field `hurry`. Pauses are turned off only for a
 * while: they return for later tasks once a build or merge has ended, and no build is queued.
 *
 * A compaction may be split into parts (`MergeTask.part`). Each part after the first gets its own
 * worker, started on first use.
 */
import { Worker } from 'node:worker_threads';
import {
  SegmentError,
  type MergeTask,
  type SegmentOptions,
  type SharedMemtable,
} from '@kvstore/lsm';
import { crash, DiskError } from '@kvstore/std';
import { WorkControl } from './duty-cycle.ts';
import type { BuiltSegment } from './segment-files.ts';
import type { BuiltMerge, MergeSecrets } from './segment-merger.ts';
import type { SegmentTask, SegmentTaskResult } from './segment-worker.ts';

const moduleUrl = import.meta.url;
/** True when running from the TypeScript sources instead of the bundle. */
const fromSource = moduleUrl.endsWith('.ts');

/** The worker died, or its task failed. The task may be retried. */
export class SegmentThreadError extends Error {
  override readonly name = 'SegmentThreadError';
  readonly code = 'SEGMENT_THREAD_FAILED';
  readonly retryable = true;
}

type Task = Exclude<SegmentTask, { kind: 'end' }>;

interface QueuedTask {
  readonly task: Task;
  readonly resolve: (result: SegmentTaskResult) => void;
  readonly reject: (error: unknown) => void;
}

export class SegmentThread {
  #worker: Worker | undefined;
  /** One queue per kind of task, in order of priority. */
  readonly #queues: Readonly<Record<Task['kind'], QueuedTask[]>> = {
    build: [],
    merge: [],
    hash: [],
  };
  #isBusy = false;
  #closed = false;
  /**
   * All builds share one control, while each merge has its own. The builds' control also records
   * whether pauses are off at present, which a new merge inherits.
   */
  readonly #buildControl = new WorkControl();
  readonly #mergeControls = new Set<WorkControl>();
  /**
   * The additional workers, keyed by compaction part number, starting at 1. Each is wrapped in
   * another `SegmentThread`, of which only the queues and the worker are used.
   */
  readonly #threadsByPart = new Map<number, SegmentThread>();

  /**
   * Builds the files for a memtable's flush. The worker pauses periodically, unless the pauses have
   * been turned off. With `secret`, the files are encrypted.
   */
  async build(
    memtable: SharedMemtable,
    options: SegmentOptions,
    secret?: Uint8Array,
  ): Promise<readonly BuiltSegment[]> {
    const controlMemory = this.#buildControl.shared;
    const result = await this.#enqueue({
      kind: 'build',
      memtable,
      options,
      secret,
      hurry: controlMemory,
    });
    if (result.kind === 'built') return result.segments;
    throw errorOfResult(result);
  }

  /**
   * `directory` is the absolute path of the segments. Pauses like `build`, and fails at its next
   * step if `mergeControl` is cancelled. Rejects with `SegmentThreadError`, `SegmentError` or
   * `DiskError`.
   */
  async merge(
    mergeTask: MergeTask,
    directory: string,
    mergeControl = new WorkControl(),
    secrets?: MergeSecrets,
  ): Promise<BuiltMerge> {
    // If the pauses of builds are turned off, this merge runs without pauses too.
    if (this.#buildControl.isUnthrottled) mergeControl.unthrottle();
    this.#mergeControls.add(mergeControl);
    const controlMemory = mergeControl.shared;
    const task = {
      kind: 'merge',
      merge: mergeTask,
      directory,
      secrets,
      hurry: controlMemory,
    } as const;
    const thread = this.#threadOf(mergeTask.part ?? 0);
    const result = await thread
      .#enqueue(task)
      .finally(() => this.#mergeControls.delete(mergeControl));
    if (result.kind === 'merged') return result.merge;
    throw errorOfResult(result);
  }

  /**
   * Disables the pauses, because something is waiting for the current task or for a flush queued
   * after it.
   */
  skipPauses(): void {
    this.#buildControl.unthrottle();
    for (const mergeControl of this.#mergeControls) mergeControl.unthrottle();
  }

  /**
   * SHA-256 of the file at an absolute path, in lower-case hexadecimal. Rejects with
   * `SegmentThreadError` or `DiskError`.
   */
  async hash(path: string): Promise<string> {
    const result = await this.#enqueue({ kind: 'hash', path });
    if (result.kind === 'hashed') return result.sha256;
    throw errorOfResult(result);
  }

  /**
   * Resolves when the workers have ended. Unfinished tasks fail. A worker is asked to end instead
   * of being terminated, because stopping a thread within a call into SQLite can crash the whole
   * process.
   */
  async close(): Promise<void> {
    this.#buildControl.cancel();
    for (const mergeControl of this.#mergeControls) mergeControl.cancel();
    await Promise.all(
      [this, ...this.#threadsByPart.values()].map((thread) => thread.#stopWorker()),
    );
  }

  #threadOf(part: number): SegmentThread {
    // After `close`, start no new worker: the task goes to this instance, which rejects it.
    if (part === 0 || this.#closed) return this;
    const partThread = this.#threadsByPart.get(part) ?? new SegmentThread();
    this.#threadsByPart.set(part, partThread);
    return partThread;
  }

  async #stopWorker(): Promise<void> {
    this.#closed = true;
    const worker = this.#worker;
    if (worker === undefined) return;
    const onExit = new Promise((resolve) => worker.once('exit', resolve));
    // An idle worker is unreferenced, so without this the process could end before the worker has
    // exited.
    worker.ref();
    worker.postMessage({ kind: 'end' } satisfies SegmentTask, []);
    await onExit;
  }

  #enqueue(task: Task): Promise<SegmentTaskResult> {
    return new Promise((resolve, reject) => {
      this.#queues[task.kind].push({ task, resolve, reject });
      if (!this.#isBusy) this.#drainQueues().catch(crash);
    });
  }

  async #drainQueues(): Promise<void> {
    this.#isBusy = true;
    for (let next = this.#dequeue(); next !== undefined; next = this.#dequeue()) {
      const { task, resolve, reject } = next;
      try {
        resolve(await this.#runInWorker(task));
      } catch (error) {
        reject(error);
      }
      // After a build or merge, turn the pauses of builds on again, unless a flush is still queued.
      const shouldResumePauses = task.kind !== 'hash' && this.#queues.build.length === 0;
      if (shouldResumePauses) this.#buildControl.resumeThrottling();
    }
    this.#isBusy = false;
  }

  #dequeue(): QueuedTask | undefined {
    return Object.values(this.#queues)
      .find((queue) => queue.length > 0)
      ?.shift();
  }

  /**
   * Posts one task to the worker, which is started if needed. Resolves with the worker's answer,
   * even if that reports a failure. Rejects if the worker dies first.
   */
  #runInWorker(task: SegmentTask): Promise<SegmentTaskResult> {
    if (this.#closed) return Promise.reject(new SegmentThreadError('the thread is closed'));
    const worker = (this.#worker ??= this.#startWorker());
    return new Promise((resolve, reject) => {
      const detachListeners = (): void => {
        worker.off('message', onMessage).off('error', onError).off('exit', onExit);
        if (!this.#closed) worker.unref();
      };
      const onMessage = (result: SegmentTaskResult): void => {
        detachListeners();
        resolve(result);
      };
      const onWorkerLost = (reason: string, cause?: unknown): void => {
        detachListeners();
        if (this.#worker === worker) this.#worker = undefined;
        reject(new SegmentThreadError(`the segment worker ${reason}`, { cause }));
      };
      const onError = (error: unknown): void => onWorkerLost(`failed: ${String(error)}`, error);
      const onExit = (code: number): void => onWorkerLost(`exited with code ${code}`);
      worker.on('message', onMessage).on('error', onError).on('exit', onExit);
      worker.ref();
      worker.postMessage(task, []);
    });
  }

  #startWorker(): Worker {
    const worker = new Worker(
      new URL(fromSource ? './segment-worker.ts' : './segment-worker.js', moduleUrl),
      { execArgv: fromSource ? ['--conditions=kvstore-source'] : [] },
    );
    // An 'error' event without a listener would crash the process, and `#runInWorker` listens only during a
    // task.
    worker.on('error', () => undefined);
    worker.once('exit', () => {
      if (this.#worker === worker) this.#worker = undefined;
    });
    return worker;
  }
}

function errorOfResult(result: SegmentTaskResult): SegmentThreadError | SegmentError | DiskError {
  if (result.kind !== 'failed') return new SegmentThreadError('unexpected answer');
  const { message, disk, segment } = result;
  if (segment !== undefined) return new SegmentError(segment.code, segment.file, segment.detail);
  return disk === undefined ? new SegmentThreadError(message) : new DiskError(disk, message);
}
