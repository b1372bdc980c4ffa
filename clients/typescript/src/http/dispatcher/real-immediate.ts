/**
 * undici calls the global `setImmediate` before it reuses a connection, and after each response. If a
 * test has faked that function, a request would never be sent, or its connection never released.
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
