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
  let end = (): void => undefined;
  const late = new Promise<undefined>((resolve) => {
    const timer = timers.after(ms, () => resolve(undefined));
    end = () => timer.cancel();
  });
  try {
    return await Promise.race([work, late]);
  } finally {
    end();
  }
}
