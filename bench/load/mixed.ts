/**
 * The mixed workload over REST: gets, puts and listings on the same keys, while one watcher receives
 * every change. A round ends when the watcher has caught up, so no system gains by leaving it behind.
 */
import { once } from 'node:events';
import type { IncomingMessage } from 'node:http';
import type { Operation } from '../systems/dialect.ts';
import type { System } from '../systems/system.ts';
import { restSender, restStream } from './calls.ts';
import type { Load } from './load.ts';

const times = (count: number, operation: Operation) => Array<Operation>(count).fill(operation);
const GETS_AND_PUT = [...times(4, 'get'), ...times(1, 'put')];

/** The requests that the generator repeats: 78 % gets, 20 % puts and 2 % listings. */
export const MIXED_OPERATIONS: readonly Operation[] = Array.from({ length: 10 }, () => GETS_AND_PUT)
  .flat()
  .with(0, 'range');

/** Within the watched prefix, and after all other keys. */
const LAST_KEY = 'key-~end-of-round';
const CATCH_UP_MS_MAX = 60_000;

export function besideWatcher(system: System, load: Load): Load {
  const { dialect } = system;
  return async (seconds) => {
    const sender = await restSender(system, 1);
    const changes = await restStream(system, dialect.watch('key-'));
    try {
      announceText(changes, dialect.watchedKey(LAST_KEY));
      const result = await load(seconds);
      const endMs = performance.now();
      await Promise.all([
        once(changes, 'found', { signal: AbortSignal.timeout(CATCH_UP_MS_MAX) }),
        sender.send(dialect.rest('put', LAST_KEY)),
      ]);
      const catchUpSeconds = (performance.now() - endMs) / 1_000;
      return { ...result, perSecond: (result.perSecond * seconds) / (seconds + catchUpSeconds) };
    } finally {
      changes.destroy();
      sender.close();
    }
  };
}

/** Makes the stream emit `found` when it has carried `text`, which may span two chunks. */
function announceText(stream: IncomingMessage, text: string): void {
  let tail: Buffer = Buffer.alloc(0);
  stream.on('data', (chunk: Buffer) => {
    const seam = Buffer.concat([tail, chunk.subarray(0, text.length)]);
    if (seam.includes(text) || chunk.includes(text)) stream.emit('found');
    tail = (chunk.length >= text.length ? chunk : seam).subarray(-text.length);
  });
}
