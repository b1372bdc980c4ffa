/**
 * The timers and the clock that the client uses. They stay real when a test fakes the global ones: the store runs in real time,
 * so a faked timer would never send a batch or renew a lease, and an advanced clock would time out calls in progress.
 */
import { IS_EDGE_RUNTIME, nodeModule } from './platform.ts';

type Timers = Pick<typeof globalThis, 'setTimeout' | 'clearTimeout'> & {
  readonly setImmediate?: (run: () => void) => unknown;
};

/** In Node.js, use the built-in modules, because the globals may have been faked before this module loads. */
const timers = (nodeModule('timers') ?? globalThis) as Timers;
const { performance } = (nodeModule('perf_hooks') ?? globalThis) as typeof globalThis;

export const setTimeout: typeof globalThis.setTimeout = timers.setTimeout.bind(globalThis);
export const clearTimeout: typeof globalThis.clearTimeout = timers.clearTimeout.bind(globalThis);
/** Undefined in browsers and in the edge runtime. */
export const setImmediate = IS_EDGE_RUNTIME ? undefined : timers.setImmediate;
/** Monotonic, in milliseconds. */
export const nowMs: () => number = performance.now.bind(performance);

/** Unix milliseconds. The fake `Date` of Jest and Vitest has the member `clock`, and that of `node:test` has `isMock`. */
export function wallClockMs(): number {
  const isFake = 'clock' in Date || 'isMock' in Date;
  return isFake ? Math.floor(performance.timeOrigin + nowMs()) : Date.now();
}
