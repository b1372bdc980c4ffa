/**
 * Keeps the content of some small files current, without blocking the thread.
 *
 * Invariants
 *   1. Only the constructor reads synchronously.
 *   2. Each JavaScript thread runs one background read at a time, across all instances. A read that
 *      hangs occupies a thread of libuv's pool, which the Raft log also needs for its disk writes.
 */
import { readFileSync, statSync } from 'node:fs';
import { readFile } from 'node:fs/promises';
import { crash } from '@kvstore/std';

/** Returns the content of a file, or throws the error of the file system. */
export type ReadFile = (path: string) => Buffer;

interface PolledOptions<Content> {
  /**
   * Builds the content from files that it reads through `read`, and throws if they cannot be used.
   * The function must read the same paths at each call. `current` is its previous result.
   */
  readonly parse: (read: ReadFile, current?: Content) => Content;
  /** Called when `fault` changes. */
  readonly onFault: (fault: string | undefined) => void;
  /** Default: one second. */
  readonly pollMs?: number;
}

type Snapshot = ReadonlyMap<string, Buffer | Error>;

const POLL_MS = 1_000;
const READ_MS_MAX = 5_000;

export class PolledFiles<Content> {
  /**
   * Serializes reads within this thread. A Web Lock would cover all threads, but Node.js 24 can
   * abort when a worker that uses Web Locks exits.
   */
  static #lastRead: Promise<unknown> = Promise.resolve();
  /** The last usable content. */
  current: Content;
  /** The reason why the files on disk could not be loaded, if any. */
  fault: string | undefined;
  readonly #options: PolledOptions<Content>;
  /** The files to poll. Pipes are left out, because they can be read only once. */
  readonly #paths: readonly string[];
  /** The bytes that `current` was parsed from. */
  #snapshot: Snapshot;
  /** When the read in progress began. Undefined if there is none. */
  #readBeganMs: number | undefined;
  #lastPollMs = 0;
  #pathBeingRead: string | undefined;

  /** Throws what `parse` throws. */
  constructor(options: PolledOptions<Content>) {
    const snapshot = new Map<string, Buffer>();
    this.#options = options;
    this.current = options.parse((path) => {
      const bytes = snapshot.get(path) ?? readFileSync(path);
      snapshot.set(path, bytes);
      return bytes;
    });
    this.#snapshot = snapshot;
    this.#paths = [...snapshot.keys()].filter((path) => !isPipe(path));
    if (this.#paths.length > 0) pollWhileInUse(new WeakRef(this), options.pollMs);
  }

  /**
   * Starts to read the files in the background. If the previous read is still in progress, reports
   * a fault once that read has taken `READ_MS_MAX`.
   */
  poll(): void {
    if (this.#paths.length === 0) return;
    const nowMs = performance.now();
    // A late poll means that the process was paused. A read in progress must not be reported as
    // slow then.
    const wasPaused = nowMs - this.#lastPollMs > 2 * (this.#options.pollMs ?? POLL_MS);
    this.#lastPollMs = nowMs;
    if (this.#readBeganMs === undefined) return void this.#reload().catch(crash);
    if (wasPaused || nowMs - this.#readBeganMs < READ_MS_MAX) return;
    // Without a path, this read is still queued behind that of another `PolledFiles`.
    const file = this.#pathBeingRead ?? 'another certificate or secret';
    this.#setFault(`reading ${file} takes more than ${READ_MS_MAX / 1_000} s`);
  }

  async #reload(): Promise<void> {
    this.#readBeganMs = performance.now();
    const reading = PolledFiles.#lastRead.then(() => this.#readAll());
    PolledFiles.#lastRead = reading;
    const next = await reading;
    this.#readBeganMs = undefined;
    try {
      if (!isSame(next, this.#snapshot)) {
        this.current = this.#options.parse((path) => bytesIn(next, path), this.current);
        this.#snapshot = next;
      }
      this.#setFault(undefined);
    } catch (error) {
      this.#setFault((error as Error).message);
    }
  }

  async #readAll(): Promise<Snapshot> {
    // Start from the previous snapshot, to keep the content of pipes, which are not read again.
    const snapshot = new Map(this.#snapshot);
    for (const path of this.#paths) {
      this.#pathBeingRead = path;
      snapshot.set(path, await readFile(path).catch((error: unknown) => error as Error));
    }
    this.#pathBeingRead = undefined;
    return snapshot;
  }

  #setFault(fault: string | undefined): void {
    if (fault === this.fault) return;
    this.fault = fault;
    this.#options.onFault(fault);
  }
}

/**
 * Holds a weak reference, so that polling stops after garbage collection. The users of the files
 * have no single point at which they could stop it.
 */
function pollWhileInUse(reference: WeakRef<{ poll(): void }>, pollMs = POLL_MS): void {
  const timer = setInterval(() => {
    const files = reference.deref();
    if (files === undefined) clearInterval(timer);
    else files.poll();
  }, pollMs).unref();
}

function isPipe(path: string): boolean {
  return statSync(path, { throwIfNoEntry: false })?.isFIFO() === true;
}

function bytesIn(snapshot: Snapshot, path: string): Buffer {
  const found = snapshot.get(path) ?? new Error(`${path} was not read at startup`);
  if (Buffer.isBuffer(found)) return found;
  throw found;
}

function isSame(next: Snapshot, usable: Snapshot): boolean {
  return [...next].every(
    ([path, bytes]) => Buffer.isBuffer(bytes) && bytes.equals(bytesIn(usable, path)),
  );
}
