/** Hooks with which a view loads data from the store and runs actions. */
import { useEffect, useRef, useState } from 'preact/hooks';

export interface Loaded<Value> {
  /** The last value loaded. It is kept when a later request fails. */
  readonly value: Value | undefined;
  readonly error: unknown;
  /** Reloads the value now. */
  readonly reload: () => void;
}

/**
 * Calls `load` whenever `inputs` change. With `everyMs`, also polls at that interval while the page
 * is visible.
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
    const poll = async (): Promise<void> => {
      const next = await load().then(
        (value) => ({ value, error: undefined }),
        (error: unknown) => ({ error }),
      );
      if (!isEffectActive) return;
      setState((before) => ({ ...before, ...next }));
      hasEverLoaded.current ||= next.error === undefined;
      const stopsPolling = !hasEverLoaded.current && isFinal?.(next.error) === true;
      if (!stopsPolling) schedulePoll();
    };
    const schedulePoll = (): void => {
      if (everyMs === undefined) return;
      timer = setTimeout(() => {
        if (document.hidden) schedulePoll();
        else poll().catch(reportError);
      }, everyMs);
    };
    poll().catch(reportError);
    return () => {
      isEffectActive = false;
      clearTimeout(timer);
    };
  }, [...inputs, reloadCount]);
  return { value: state.value, error: state.error, reload: () => setReloadCount((it) => it + 1) };
}

export interface Action {
  /** The result message of the last action. */
  readonly notice: string | undefined;
  readonly error: unknown;
  readonly isRunning: boolean;
  /** Runs one action at a time: a second click is ignored. */
  readonly run: (work: () => Promise<string | void>, onSuccess?: () => void) => void;
  /** Shows the result of work that has succeeded elsewhere, such as in a dialog. */
  readonly report: (notice: string) => void;
}

/** `onFinished` is called when an action has finished, whether it succeeded or failed. */
export function useAction(onFinished?: () => void): Action {
  const [state, setState] = useState<{ notice?: string | undefined; error?: unknown }>({});
  const isRunning = useRef(false);
  const run = async (work: () => Promise<string | void>, onSuccess?: () => void): Promise<void> => {
    if (isRunning.current) return;
    isRunning.current = true;
    setState({});
    try {
      setState({ notice: (await work()) ?? undefined });
      onSuccess?.();
    } catch (error) {
      setState({ error });
    }
    isRunning.current = false;
    onFinished?.();
  };
  const { notice, error } = state;
  return {
    notice,
    error,
    isRunning: isRunning.current,
    run: (work, onSuccess) => void run(work, onSuccess).catch(reportError),
    report: (result) => {
      setState({ notice: result });
      onFinished?.();
    },
  };
}
