/**
 * Excludes backpressure from a request's time limit. Node limits the time in which a request must
 * arrive, and its clock keeps running while the handler has paused reading the body. Without this
 * module, concurrent uploads to a slow store would all time out together, and none would be stored.
 *
 * Invariant: the time that the server spends waiting for the client remains bounded.
 */
import type { IncomingMessage } from 'node:http';

/** A request with little time left is checked at most this often. */
const CHECK_MS_MIN = 100;

/** For each streamed request, a function that returns how long its handler has paused reading so far. */
const pausedMsByRequest = new WeakMap<IncomingMessage, () => number>();

/**
 * Yields the parts of a body, and counts the time that the caller spends on each part as paused.
 * That time is exempt from the request's limit, so the caller must bound it.
 */
export async function* excludingBackpressure<Part>(
  request: IncomingMessage,
  parts: AsyncIterable<Part>,
): AsyncGenerator<Part> {
  let totalMs = 0;
  let sinceMs: number | undefined;
  const pausedMs = (): number =>
    sinceMs === undefined ? totalMs : totalMs + performance.now() - sinceMs;
  pausedMsByRequest.set(request, pausedMs);
  for await (const part of parts) {
    sinceMs = performance.now();
    try {
      yield part;
    } finally {
      totalMs = pausedMs();
      sinceMs = undefined;
    }
  }
}

/**
 * Extends a request that has reached Node's time limit, by the time for which its handler paused
 * reading. Node reports the timeout only once, so a timer takes over. It calls `expire` when the
 * extension is over, unless the body has arrived by then.
 */
export function extendTimeLimit(request: IncomingMessage, expire: () => void): void {
  const reachedMs = performance.now();
  let timer: NodeJS.Timeout | undefined;
  const check = (): void => {
    if (request.complete) return;
    const leftMs = reachedMs + (pausedMsByRequest.get(request)?.() ?? 0) - performance.now();
    if (leftMs > 0) timer = setTimeout(check, Math.max(leftMs, CHECK_MS_MIN)).unref();
    else expire();
  };
  request.once('close', () => clearTimeout(timer));
  check();
}
