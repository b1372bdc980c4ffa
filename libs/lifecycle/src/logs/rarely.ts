const TELL_EVERY_MS = 600_000;

/** Calls `tell` at once, and then at most once in ten minutes. For log lines about what may happen to each connection. */
export function rarely<Args extends unknown[]>(
  tell: (...args: Args) => void,
): (...args: Args) => void {
  let toldAtMs = Number.NEGATIVE_INFINITY;
  return (...args) => {
    const nowMs = performance.now();
    if (nowMs - toldAtMs < TELL_EVERY_MS) return;
    toldAtMs = nowMs;
    tell(...args);
  };
}
