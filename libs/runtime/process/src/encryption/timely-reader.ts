/** Reads a file on demand, and gives up if its file system hangs. */
import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { errorCode } from '@kvstore/lifecycle';
import { DecodeError } from '@kvstore/std';

const READ_MS_MAX = 5_000;

class LateRead extends Error {}

/** Calls share a read, because each one that hangs occupies a thread of libuv's pool. */
export function timelyReader(path: string): () => Promise<Buffer> {
  let reading: Promise<Buffer> | undefined;
  return async () => {
    reading ??= readFile(path).finally(() => (reading = undefined));
    const content = await Promise.race([reading, delay(READ_MS_MAX, undefined, { ref: false })]);
    if (content === undefined) throw new LateRead(`cannot be read within ${READ_MS_MAX / 1_000} s`);
    return content;
  };
}

/** The words that follow the name of a file in a message. */
export function whyUnreadable(error: unknown): string {
  const hasWords = error instanceof DecodeError || error instanceof LateRead;
  return hasWords ? error.message : `cannot be read (${errorCode(error)})`;
}
