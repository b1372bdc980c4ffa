/** Hooks with which a view loads data from the store and runs actions. */
import { KvError } from '@kvstore/client';
import { useEffect, useLayoutEffect, useRef, useState } from 'preact/hooks';

export interface Loaded<Value> {
  /** The last value loaded. It is kept when a later request fails. */
  readonly value: Value | undefined;
  readonly error: unknown;
  /** Reloads the value now. */
  readonly reload: () => void;
}

const RETRY_MS_MIN = 1_000;
const RETRY_MS_MAX = 30_000;
/** About an hour of retries. */
const RETRIES_MAX = 120;

/**
 * Calls `load` whenever `inputs` change. With `everyMs`, also polls at that interval. Without it,
 * retries a load that failed in an outage. A hidden page does neither.
 *
 * With the session's `kv` among the inputs, the value is also reloaded after a lost connection or a
 * change of access (see `useLogin`).
 *
 * An error stops the polling only if `isFinal` returns true for it and no load has ever succeeded.
 */
export function useLoaded<Value>(
  load: () => Promise<Value>,
  inputs: readonly unknown[],
  everyMs?: number,
  isFinal?: (error: unknown) => boolean,
): Loaded<Value> {
  const [state, setState] = useState<{ value?: Value | undefined; error?: unknown }>({});
  const [reloadCount, setReloadCount] = useState(0);
  const hasEverLoaded = useRef(false);
  useEffect(() => {
    let isEffectActive = true;
    let timer: number | undefined;
    let retries = 0;
    const poll = async (): Promise<void> => {
      const next = await load().then(
        (value) => ({ value, error: undefined }),
        (error: unknown) => ({ error }),
      );
      if (!isEffectActive) return;
      setState((before) => ({ ...before, ...next }));
      hasEverLoaded.current ||= next.error === undefined;
      if (!hasEverLoaded.current && isFinal?.(next.error)) return;
      if (everyMs !== undefined) pollAfter(everyMs);
      else if (isOutage(next.error) && retries < RETRIES_MAX)
        pollAfter(Math.min(RETRY_MS_MIN * 2 ** retries++, RETRY_MS_MAX));
    };
    const pollAfter = (delayMs: number): void => {
      timer = setTimeout(() => {
        if (document.hidden) pollAfter(RETRY_MS_MIN);
        else poll().catch(reportError);
      }, delayMs);
    };
    poll().catch(reportError);
    return () => {
      isEffectActive = false;
      clearTimeout(timer);
    };
  }, [...inputs, reloadCount]);
  return { value: state.value, error: state.error, reload: () => setReloadCount((it) => it + 1) };
}

/** `fetch` rejects with a `TypeError` if it gets no answer. */
export function isOutage(error: unknown): boolean {
  if (!KvError.is(error)) return error instanceof TypeError;
  return error.retryable || KvError.is(error, 'UNAVAILABLE', 'DEADLINE_EXCEEDED');
}

export function useWindowEvent(type: string, listener: () => void): void {
  useLayoutEffect(() => {
    addEventListener(type, listener);
    return () => removeEventListener(type, listener);
  }, []);
}

interface ActionOptions {
  /** The result message, unless the work resolves with one. Say what was done, because a state may change. */
  readonly done?: string;
  readonly onSuccess?: () => void;
}

export interface Action {
  /** The result message of the last action, or a hint that the running one is slow. */
  readonly notice: string | undefined;
  readonly error: unknown;
  readonly isRunning: boolean;
  /** Runs one action at a time: a second click is ignored. */
  readonly run: (work: () => Promise<unknown>, options?: ActionOptions) => void;
  /** Shows the result of work that has succeeded elsewhere, such as in a dialog. */
  readonly report: (notice: string) => void;
}

/** An event of the window, so that it also reaches the views in the editor's script. */
const ACTION_STARTED = 'kvstore-action-started';
const WAITING_AFTER_MS = 700;

/**
 * The start of an action removes the outcomes of all finished actions on the page. `onFinished` is
 * called when an action has finished, whether it succeeded or failed.
 */
export function useAction(onFinished?: () => void): Action {
  const [state, setState] = useState<{ notice?: string | undefined; error?: unknown }>({});
  const isRunning = useRef(false);
  useWindowEvent(ACTION_STARTED, () => {
    if (!isRunning.current) setState({});
  });
  const run = async (work: () => Promise<unknown>, options: ActionOptions = {}): Promise<void> => {
    if (isRunning.current) return;
    isRunning.current = true;
    setState({});
    dispatchEvent(new Event(ACTION_STARTED));
    const timer = setTimeout(
      () => setState({ notice: 'Waiting for the store.' }),
      WAITING_AFTER_MS,
    );
    try {
      const result = await work();
      setState({ notice: typeof result === 'string' ? result : options.done });
      options.onSuccess?.();
    } catch (error) {
      setState({ error });
    }
    clearTimeout(timer);
    isRunning.current = false;
    onFinished?.();
  };
  return {
    notice: state.notice,
    error: state.error,
    isRunning: isRunning.current,
    run: (work, options) => void run(work, options).catch(reportError),
    report: (notice) => {
      setState({ notice });
      onFinished?.();
    },
  };
}
