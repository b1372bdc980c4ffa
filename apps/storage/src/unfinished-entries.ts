/**
 * Remembers the log entries at which this storage has crashed, so that its next start can say why.
 * An entry is recorded if it fails to apply. But a process that is killed for lack of memory cannot
 * record anything. So an entry that causes a lot of work (measured in bytes) is recorded as a
 * precaution. A record is removed once its entry is durable, so one that is left at the next start
 * indicates a crash. Ordinary entries are not recorded.
 *
 * Invariant: the records are only diagnostic. No entry is skipped, and a file that cannot be read
 * or written stops nothing.
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { replaceFileSync } from '@kvstore/files';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { EntryMonitor } from '@kvstore/replica';
import { workLimitFor } from '@kvstore/state-machine';
import { isCount, sizeText } from '@kvstore/std';

const FILE = 'unfinished-entries.json';
const FORMAT = 1;
/** A single crash may be a coincidence, such as a power cut. */
const REPORTED_CRASHES_MIN = 2;
/**
 * The estimated bytes of memory per byte of work. An entry's changes are in memory three times: in
 * a memtable, in the file being built from that memtable, and as garbage. The factor is 4 instead
 * of 3 to leave room for caches, which grow with the memory limit.
 */
const MEMORY_PER_WORK = 4;
const ADVICE_STEP_MIB = 256;
const MIB = 1024 ** 2;

interface UnfinishedEntry {
  readonly index: number;
  /** The number of processes that started to apply the entry. */
  readonly attempts: number;
  /** The highest measured or estimated work of the entry. */
  readonly work: number;
  /** The memory limit of the last attempt. */
  readonly memoryBytes: number;
  /** The exception of the last attempt. Absent if the process was killed. */
  readonly error?: string | undefined;
}

export class UnfinishedEntries implements EntryMonitor {
  /** The work at which an entry counts as heavy, and `onHeavyWork` is called. */
  readonly threshold: number;
  readonly #path: string;
  readonly #memoryLimitBytes: number;
  readonly #log: EventLog;
  readonly #entries: Map<number, UnfinishedEntry>;
  /** The log index of the entry that is being applied. */
  #currentIndex = 0;
  /** One attempt may call `#record` several times, but must count only once. */
  #isAttemptCounted = false;

  constructor(directory: string, memoryBytes: number, log: EventLog) {
    this.threshold = workLimitFor(memoryBytes) / 2;
    this.#path = join(directory, FILE);
    this.#memoryLimitBytes = memoryBytes;
    this.#log = log;
    this.#entries = new Map(load(this.#path).map((entry) => [entry.index, entry]));
  }

  /** Called at startup. Logs the last entry at which the storage has crashed repeatedly. */
  reportCrashes(node: string, durableIndex: number): void {
    this.onDurable(durableIndex);
    const entry = [...this.#entries.values()].findLast(
      ({ attempts }) => attempts >= REPORTED_CRASHES_MIN,
    );
    if (entry === undefined) return;
    const { index, attempts } = entry;
    this.#log.event('error', `${node} has died ${attempts} times at log entry ${index}`, {
      index,
      ...diagnosisOf(entry, this.#memoryLimitBytes),
      consequence: 'no entry is skipped, so this start applies it again; the data is intact',
    });
  }

  /**
   * Called before an entry is applied. Returns true if an earlier process was killed at this entry.
   * The caller then reports the estimated work to `onHeavyWork` before it applies the entry, so
   * that the estimate is saved even if this process is killed too.
   */
  beforeApply(index: number): boolean {
    this.#currentIndex = index;
    this.#isAttemptCounted = false;
    const existingRecord = this.#entries.get(index);
    return existingRecord !== undefined && existingRecord.error === undefined;
  }

  onHeavyWork(work: number): void {
    this.#record(work, undefined);
  }

  onApplyFailed(error: unknown): void {
    // The 0 leaves the recorded work as it is, because `#record` keeps the maximum.
    this.#record(0, String(error));
  }

  onDurable(index: number): void {
    const finished = [...this.#entries.values()].filter((entry) => entry.index <= index);
    for (const entry of finished) {
      this.#entries.delete(entry.index);
      // Log the success only if `reportCrashes` has logged the crashes.
      const failedAttempts = entry.attempts - 1;
      if (failedAttempts < REPORTED_CRASHES_MIN) continue;
      this.#log.event('info', `log entry ${entry.index} is applied and on disk now`);
    }
    if (finished.length > 0) this.#save();
  }

  #record(work: number, error: string | undefined): void {
    const existingRecord = this.#entries.get(this.#currentIndex);
    this.#entries.set(this.#currentIndex, {
      index: this.#currentIndex,
      attempts: (existingRecord?.attempts ?? 0) + (this.#isAttemptCounted ? 0 : 1),
      work: Math.max(work, existingRecord?.work ?? 0),
      memoryBytes: this.#memoryLimitBytes,
      error,
    });
    this.#isAttemptCounted = true;
    this.#save();
  }

  /** No fsync, because the file only has to outlive the process, not the machine. */
  #save(): void {
    const entries = [...this.#entries.values()];
    try {
      if (entries.length === 0) rmSync(this.#path, { force: true });
      else
        replaceFileSync(this.#path, JSON.stringify({ format: FORMAT, entries }), { flush: false });
    } catch (error) {
      this.#log.event('debug', `${this.#path} cannot be written`, { cause: String(error) });
    }
  }
}

/**
 * Returns the cause and the remedy for the log message. `currentLimitBytes` is the memory limit of the
 * current process.
 */
function diagnosisOf({ work, memoryBytes, error }: UnfinishedEntry, currentLimitBytes: number) {
  // The entry threw without ever being reported as heavy, so memory is not the cause.
  if (error !== undefined && work === 0) {
    return {
      cause: error,
      remedy:
        'more memory will not help: keep the data directory, and fix the cause or report it as a bug',
    };
  }
  // Advise the memory of the failed attempt plus the entry's estimated need, but at least twice the
  // memory of that attempt.
  const neededBytes = Math.max(memoryBytes + MEMORY_PER_WORK * work, 2 * memoryBytes);
  const advisedMib = Math.ceil(neededBytes / MIB / ADVICE_STEP_MIB) * ADVICE_STEP_MIB;
  return {
    cause: `the entry causes about ${sizeText(work)} of work, and the process had ${sizeText(memoryBytes)} of memory: ${error ?? 'it was probably killed for lack of memory'}`,
    remedy:
      currentLimitBytes >= neededBytes
        ? 'none: this start has enough memory'
        : `start it once with ${advisedMib} MiB of memory, in its container or unit and in memory_limit if that is set`,
  };
}

function load(path: string): readonly UnfinishedEntry[] {
  try {
    const file = JSON.parse(readFileSync(path, 'utf8')) as {
      format: number;
      entries: UnfinishedEntry[];
    };
    if (file.format !== FORMAT) return [];
    return file.entries.filter(({ index, attempts, work, memoryBytes }) =>
      [index, attempts, work, memoryBytes].every(isCount),
    );
  } catch {
    return [];
  }
}
