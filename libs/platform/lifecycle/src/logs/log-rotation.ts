/**
 * Bounds a log file: at 16 MB `storage-1.log` becomes `storage-1.log.1` and so on, and four rotated files are kept.
 *
 * Invariant: every line that a process logs is in one of its files, until the oldest one is deleted.
 *
 * A log whose writer has exited or can reopen it is simply renamed (`rotateByRename`).
 *
 * But in a local cluster, each process's standard output and error point directly at its log file.
 * (A pipe to the supervisor would block the process whenever the supervisor is slow or suspended.)
 * Node.js cannot redirect either stream later. If the log were renamed, all output, including the
 * fatal errors of Node.js itself, would still go to the renamed file.
 *
 * So a running process copies its log and then truncates it (`rotateOwnLog`). The last bytes are
 * copied and the log is truncated under a lock. Other threads take the same lock for each line that
 * they write.
 */
import {
  appendFileSync,
  closeSync,
  openSync,
  readSync,
  renameSync,
  rmSync,
  statSync,
  truncateSync,
} from 'node:fs';
import { copyFile } from 'node:fs/promises';
import { setTimeout as sleep } from 'node:timers/promises';
import { getEnvironmentData, setEnvironmentData } from 'node:worker_threads';

export interface LogRotation {
  readonly bytes: number;
  /** The number of rotated files to keep. */
  readonly files: number;
  readonly checkMs: number;
}

export const LOG_ROTATION: LogRotation = { bytes: 16 * 1024 * 1024, files: 4, checkMs: 5_000 };

/**
 * The environment variable with the path of the log that a process appends to and must rotate. The
 * name has no KVSTORE_ prefix, because that prefix is for options.
 */
export const OWN_LOG_VARIABLE = 'KV_OWN_LOG';

const LOCK_ENVIRONMENT_KEY = 'kvstore.log-lock';
/**
 * After this wait, the thread that holds the lock is assumed to have been terminated, and the
 * waiting thread takes the lock over.
 */
const LOCK_WAIT_MS = 5_000;
const CHUNK_BYTES = 64 * 1024;

/**
 * Rotates a log whose writer has exited or can reopen it. Returns whether it was rotated. After an
 * error the next call tries again.
 */
export function rotateByRename(log: string, rotation = LOG_ROTATION): boolean {
  try {
    if (logSize(log) < rotation.bytes) return false;
    shiftRotatedFiles(log, rotation);
    renameSync(log, `${log}.1`);
    return true;
  } catch {
    return false;
  }
}

/**
 * Rotates the log of this process from now on. Call it before loggers and threads are created. It
 * does not keep the process alive.
 */
export async function rotateOwnLog(log: string, rotation = LOG_ROTATION): Promise<never> {
  const lock = new Int32Array(new SharedArrayBuffer(4));
  setEnvironmentData(LOCK_ENVIRONMENT_KEY, lock);
  for (;;) {
    await sleep(rotation.checkMs, undefined, { ref: false });
    // After an error, such as a full disk, the log is as it was, and the next check tries again.
    await copyAndTruncate(log, rotation, lock).catch(() => undefined);
  }
}

/**
 * Makes `write` wait while the log is truncated. Returns `write` unchanged in a process that does
 * not rotate its log.
 */
export function withLogLock(write: (line: string) => void): (line: string) => void {
  const lock = getEnvironmentData(LOCK_ENVIRONMENT_KEY) as Int32Array | undefined;
  return lock === undefined ? write : (line) => runLocked(lock, () => write(line));
}

/** 0 if there is no such file. */
export function logSize(path: string): number {
  return statSync(path, { throwIfNoEntry: false })?.size ?? 0;
}

async function copyAndTruncate(
  log: string,
  rotation: LogRotation,
  lock: Int32Array,
): Promise<void> {
  if (logSize(log) < rotation.bytes) return;
  // Delete the oldest file first, to make room for the copy.
  rmSync(`${log}.${rotation.files}`, { force: true });
  const copy = `${log}.next`;
  try {
    await copyFile(log, copy);
    shiftRotatedFiles(log, rotation);
    runLocked(lock, () => {
      appendRest(log, copy);
      // Rename before truncating the log, so that a kill may duplicate a line but never loses one.
      renameSync(copy, `${log}.1`);
      truncateSync(log);
    });
  } finally {
    rmSync(copy, { force: true });
  }
}

/**
 * Appends the lines that were logged while the copy was made. The size of the copy is the offset in
 * the log at which to continue.
 */
function appendRest(log: string, copy: string): void {
  const file = openSync(log, 'r');
  try {
    const chunk = Buffer.allocUnsafe(CHUNK_BYTES);
    for (;;) {
      const length = readSync(file, chunk, 0, CHUNK_BYTES, logSize(copy));
      if (length === 0) return;
      appendFileSync(copy, chunk.subarray(0, length));
    }
  } finally {
    closeSync(file);
  }
}

/** Frees the name `<log>.1`. */
function shiftRotatedFiles(log: string, { files }: LogRotation): void {
  if (logSize(`${log}.1`) === 0) return;
  rmSync(`${log}.${files}`, { force: true });
  for (let number = files - 1; number >= 1; number--) {
    const from = `${log}.${number}`;
    if (logSize(from) > 0) renameSync(from, `${log}.${number + 1}`);
  }
}

/** Runs `action` under the lock. `lock[0]` is 1 while a thread holds the lock, and 0 otherwise. */
function runLocked(lock: Int32Array, action: () => void): void {
  while (Atomics.exchange(lock, 0, 1) === 1) {
    if (Atomics.wait(lock, 0, 1, LOCK_WAIT_MS) === 'timed-out') break;
  }
  try {
    action();
  } finally {
    Atomics.store(lock, 0, 0);
    Atomics.notify(lock, 0);
  }
}
