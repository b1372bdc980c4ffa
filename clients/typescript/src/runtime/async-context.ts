/**
 * A server tells its callers apart by their async context, as with `AsyncLocalStorage`. Timers and
 * socket events that several callers share run in the context of an arbitrary one of them.
 */

/** Whether this is a web page or a React Native app, where one person is logged in at a time. */
export function isPage(): boolean {
  return 'document' in globalThis || globalThis.navigator?.product === 'ReactNative';
}

/**
 * Returns a function that runs `job` in the current async context, whoever calls it. `job` runs in
 * a microtask, once for all calls until then.
 *
 * The callback of `then` keeps the context in which it was registered. Unlike `node:async_hooks`,
 * that works on every platform.
 */
export function inCurrentContext<Result>(
  job: () => Result | Promise<Result>,
): () => Promise<Result> {
  let start: () => void;
  let result: Promise<Result>;
  const prepareNextRun = (): void => {
    const { promise, resolve } = Promise.withResolvers<void>();
    start = resolve;
    result = promise.then(() => {
      prepareNextRun();
      return job();
    });
  };
  prepareNextRun();
  return () => {
    start();
    return result;
  };
}
