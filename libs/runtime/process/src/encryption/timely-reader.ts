/** Reads a file on demand, and gives up if its file system hangs. */
import { readFile } from 'node:fs/promises';
import { setTimeout as delay } from 'node:timers/promises';
import { errorCode } from '@kvstore/lifecycle';
import { DecodeError } from '@kvstore/std';

const READ_MS_MAX = 5_000;

class ReadTimeoutError extends Error {}

/** Concurrent calls share one read, because every hanging read occupies a thread in libuv's pool. */
export function timelyReader(path: string): () => Promise<Buffer> {
  let reading: Promise<Buffer> | undefined;
  return async () => {
    reading ??= readFile(path).finally(() => (reading = undefined));
    const content = await Promise.race([reading, delay(READ_MS_MAX, undefined, { ref: false })]);
    if (content === undefined)
      throw new ReadTimeoutError(`cannot be read within ${READ_MS_MAX / 1_000} s`);
    return content;
  };
}

/** Describes a read error as a phrase to append to the file name. */
export function whyUnreadable(error: unknown): string {
  const hasOwnMessage = error instanceof DecodeError || error instanceof ReadTimeoutError;
  return hasOwnMessage ? error.message : `cannot be read (${errorCode(error)})`;
}
