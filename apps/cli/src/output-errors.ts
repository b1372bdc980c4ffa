/** Handles errors on standard output: a closed pipe, as after `head` exits, or a full disk. */
import { fstatSync, writeFileSync } from 'node:fs';

let mustFinish = false;

/** From now on, a closed pipe only loses the output: the command does its work, and has its exit code. */
export function finishWithoutReader(): void {
  mustFinish = true;
}

/** Exits quietly if the pipe is closed. On any other error, calls `onFailure` and exits. */
export function exitOnOutputError(onFailure: (error: Error) => void): void {
  if (fstatSync(1).isFile()) process.stdout._write = writeWhole;
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') onFailure(error);
    else if (mustFinish) return;
    process.exit();
  });
}

/**
 * Replaces Node's write to standard output (descriptor 1) when that is a file. Node.js treats a
 * partial write as complete, so a full disk could truncate an export silently. `writeFileSync`
 * writes everything or throws.
 */
function writeWhole(chunk: Uint8Array, _encoding: string, done: (error?: Error) => void): void {
  try {
    writeFileSync(1, chunk);
  } catch (error) {
    return done(error as Error);
  }
  done();
}

/** Ignores write errors, so that a service keeps running. */
export function ignoreOutputErrors(): void {
  process.stdout.removeAllListeners('error').on('error', () => undefined);
}
