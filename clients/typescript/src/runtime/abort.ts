/**
 * Listens to a signal that many calls may share. `addEventListener` compares each new listener with
 * all others, so n calls would take n² steps, and Node.js warns of more than ten. Here a signal has
 * one listener of its own, and none once its last call has ended.
 */

type Listener = () => void;

const listenersBySignal = new WeakMap<AbortSignal, Set<Listener>>();

/** Like `addEventListener`, this does not call `listener` if the signal has already aborted. */
export function addAbortListener(signal: AbortSignal | undefined, listener: Listener): void {
  if (signal === undefined) return;
  const listeners = listenersBySignal.get(signal) ?? new Set();
  if (listeners.size === 0) {
    listenersBySignal.set(signal, listeners);
    signal.addEventListener('abort', callListeners);
  }
  listeners.add(listener);
}

export function removeAbortListener(signal: AbortSignal | undefined, listener: Listener): void {
  const listeners = signal && listenersBySignal.get(signal);
  if (listeners?.delete(listener) === true && listeners.size === 0)
    signal?.removeEventListener('abort', callListeners);
}

/**
 * Runs `run` with a signal that aborts when any of `signals` does. Unlike `AbortSignal.any` in
 * Node.js, this leaves nothing behind in them.
 */
export async function withAnySignal<Result>(
  signals: readonly (AbortSignal | undefined)[],
  run: (signal: AbortSignal) => Promise<Result>,
): Promise<Result> {
  const controller = new AbortController();
  const follow = (): void => {
    const aborted = signals.find((signal) => signal?.aborted);
    if (aborted !== undefined) controller.abort(aborted.reason);
  };
  follow();
  for (const signal of signals) addAbortListener(signal, follow);
  try {
    return await run(controller.signal);
  } finally {
    for (const signal of signals) removeAbortListener(signal, follow);
  }
}

function callListeners(this: AbortSignal): void {
  for (const listener of listenersBySignal.get(this) ?? []) listener();
}
