const INTERVAL_MS = 600_000;

/**
 * Throttles `callback`: the first call runs immediately, then at most one every ten minutes. Meant for
 * log lines that every connection could trigger.
 */
export function rarely<Args extends unknown[]>(
  callback: (...args: Args) => void,
): (...args: Args) => void {
  let lastCallMs = Number.NEGATIVE_INFINITY;
  return (...args) => {
    const nowMs = performance.now();
    if (nowMs - lastCallMs < INTERVAL_MS) return;
    lastCallMs = nowMs;
    callback(...args);
  };
}
