const TELL_EVERY_MS = 600_000;

/**
 * Throttles `tell`: the first call runs immediately, then at most one every ten minutes. Meant for
 * log lines that every connection could trigger.
 */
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
