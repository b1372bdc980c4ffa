/** Handles errors on standard output: a closed pipe, as after `head` exits, or a full disk. */
import { fstatSync, writeFileSync } from 'node:fs';

/**
 * Exits quietly if the pipe is closed. On any other error, calls `onFailure` and exits. Meant for
 * commands that only print.
 */
export function exitOnOutputError(onFailure: (error: Error) => void): void {
  if (fstatSync(1).isFile()) process.stdout._write = writeWhole;
  process.stdout.on('error', (error: NodeJS.ErrnoException) => {
    if (error.code !== 'EPIPE') onFailure(error);
    process.exit();
  });
}

/**
 * Node.js treats a partial write to a file as complete, so the end of an export would be lost
 * without an error.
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
