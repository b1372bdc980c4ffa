/** Asking the store from a view. */
import { useEffect, useRef, useState } from 'preact/hooks';

export interface Loaded<Value> {
  /** The last one that came: it stays when a later question fails. */
  readonly value: Value | undefined;
  readonly error: unknown;
  readonly again: () => void;
}

/**
 * Asks whenever `inputs` change. With `everyMs` it asks again so long after each answer, while the page is visible,
 * unless `isFinal` says that an error before the first answer will not pass.
 */
export function useLoaded<Value>(
  load: () => Promise<Value>,
  inputs: readonly unknown[],
  everyMs?: number,
  isFinal?: (error: unknown) => boolean,
): Loaded<Value> {
  const [state, setState] = useState<{ value?: Value | undefined; error?: unknown }>({});
  const [round, setRound] = useState(0);
  const hasAnswered = useRef(false);
  useEffect(() => {
    let isCurrent = true;
    let timer: number | undefined;
    const ask = async (): Promise<void> => {
      const next = await load().then(
        (value) => ({ value, error: undefined }),
        (error: unknown) => ({ error }),
      );
      if (!isCurrent) return;
      setState((before) => ({ ...before, ...next }));
      hasAnswered.current ||= next.error === undefined;
      if (hasAnswered.current || isFinal?.(next.error) !== true) askLater();
    };
    const askLater = (): void => {
      if (everyMs === undefined) return;
      timer = setTimeout(
        () => (document.hidden ? askLater() : void ask().catch(reportError)),
        everyMs,
      );
    };
    ask().catch(reportError);
    return () => {
      isCurrent = false;
      clearTimeout(timer);
    };
  }, [...inputs, round]);
  return { value: state.value, error: state.error, again: () => setRound((it) => it + 1) };
}

export interface Action {
  /** What came of the last one, in words. */
  readonly notice: string | undefined;
  readonly error: unknown;
  readonly isRunning: boolean;
  /** One at a time: a second click sends nothing. */
  readonly run: (work: () => Promise<string | void>) => void;
}

/** `after` is called when one has ended, however. */
export function useAction(after?: () => void): Action {
  const [state, setState] = useState<{ notice?: string | undefined; error?: unknown }>({});
  const isRunning = useRef(false);
  const run = async (work: () => Promise<string | void>): Promise<void> => {
    if (isRunning.current) return;
    isRunning.current = true;
    setState({});
    try {
      setState({ notice: (await work()) ?? undefined });
    } catch (error) {
      setState({ error });
    }
    isRunning.current = false;
    after?.();
  };
  const { notice, error } = state;
  return {
    notice,
    error,
    isRunning: isRunning.current,
    run: (work) => void run(work).catch(reportError),
  };
}
