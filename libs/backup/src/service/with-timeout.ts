import type { Timers } from '@kvstore/std';

/**
 * Resolves to undefined if the work does not finish within `ms`. The work then continues in the
 * background.
 */
export async function withTimeout<Result>(
  work: Promise<Result>,
  ms: number,
  timers: Timers,
): Promise<Result | undefined> {
  let cancelTimer = (): void => undefined;
  const timedOut = new Promise<undefined>((resolve) => {
    const timer = timers.after(ms, () => resolve(undefined));
    cancelTimer = () => timer.cancel();
  });
  try {
    return await Promise.race([work, timedOut]);
  } finally {
    cancelTimer();
  }
}
