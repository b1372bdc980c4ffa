/** Reads the end of a log, and finds its last meaningful line. */
import { closeSync, fstatSync, openSync, readSync } from 'node:fs';

const READ_BYTES_MAX = 16 * 1024;
const SHOWN_LENGTH_MAX = 500;

/** Skips stack frames, and what Node prints around an uncaught error. */
const NOISE = /^(\s|Node\.js v|\}?$)/;

/**
 * Returns the last meaningful line written since `offset`, or undefined if there is none or the log
 * cannot be read.
 */
export function lastLine(path: string, offset: number): string | undefined {
  const lines = writtenSince(path, offset)?.split('\n') ?? [];
  return lines.findLast((line) => !NOISE.test(line))?.slice(0, SHOWN_LENGTH_MAX);
}

/** The message of a fatal log line; undefined for any other line. */
export function fatalMessage(line: string): string | undefined {
  try {
    const { level, msg, remedy = '' } = JSON.parse(line) as Readonly<Record<string, string>>;
    return level === 'fatal' ? `${msg}. ${remedy}`.trimEnd() : undefined;
  } catch {
    return undefined;
  }
}

/** The end of what was written since `offset`; undefined if the log is gone or was truncated. */
export function writtenSince(path: string, offset: number): string | undefined {
  let file: number | undefined;
  try {
    file = openSync(path, 'r');
    const { size } = fstatSync(file);
    if (size < offset) return undefined;
    const start = Math.max(offset, size - READ_BYTES_MAX);
    const bytes = Buffer.alloc(size - start);
    readSync(file, bytes, 0, bytes.length, start);
    return bytes.toString('utf8');
  } catch {
    return undefined;
  } finally {
    if (file !== undefined) closeSync(file);
  }
}
