import { addAbortListener, removeAbortListener } from './abort.ts';
import { clearTimeout, setTimeout } from './clock.ts';

/** Keeps a timer from holding a Node.js process open. */
export function unref(timer: unknown): void {
  (timer as { readonly unref?: () => void }).unref?.();
}

/** If `signal` aborts, rejects with its reason. `onTimer` receives the timer, for example to `unref` it. */
export function sleep(
  ms: number,
  signal?: AbortSignal,
  onTimer?: (timer: unknown) => void,
): Promise<void> {
  return new Promise((resolve, reject) => {
    const end = (): void => {
      clearTimeout(timer);
      removeAbortListener(signal, end);
      if (signal?.aborted === true) reject(signal.reason as Error);
      else resolve();
    };
    const timer = setTimeout(end, ms);
    onTimer?.(timer);
    addAbortListener(signal, end);
    if (signal?.aborted === true) end();
  });
}
