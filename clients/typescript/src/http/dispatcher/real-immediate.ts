/**
 * undici calls the global `setImmediate` before it reuses a connection. If a test has faked that
 * function, the request would never be sent.
 */
import { setImmediate } from '../../runtime/clock.ts';

const engine = globalThis as { setImmediate?: unknown };

/** Replaces a faked `setImmediate` by the real one. Returns the function that undoes that, if it was faked. */
export function lendRealImmediate(): (() => void) | undefined {
  const faked = engine.setImmediate;
  if (faked === setImmediate) return undefined;
  engine.setImmediate = setImmediate;
  return () => void (engine.setImmediate = faked);
}
