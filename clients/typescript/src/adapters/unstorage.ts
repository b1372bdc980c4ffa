/**
 * A driver for unstorage, and so for the storage of Nitro and Nuxt: `createStorage({ driver:
 * kvstore({ endpoints }) })`.
 */
import { CLIENT_RULES, KvClient, type KvClientOptions } from '../kv-client.ts';
import type { Watch } from '../live/watch/watch.ts';
import {
  checkedElsewhere,
  checkFunction,
  checkOptions,
  checkText,
  invalid,
  rule,
  type Rules,
} from '../model/checks.ts';
import { checkDuration } from '../model/duration.ts';
import { KvError } from '../model/errors.ts';
import { writeAll } from '../model/partial-writes.ts';
import { Backoff } from '../runtime/backoff.ts';
import { rethrow } from '../runtime/rethrow.ts';
import { sleep } from '../runtime/timer.ts';
import { adapterClient } from './common/adapter-client.ts';
import { cacheKeyOf } from './common/cache-key.ts';

export interface KvDriverOptions extends KvClientOptions {
  /** The addresses of one or more gateways. */
  readonly endpoints?: string | readonly string[];
  /** An existing client to use instead of `endpoints`. */
  readonly client?: KvClient;
  /** The KVStore namespace, not unstorage's. Default: `unstorage`. */
  readonly namespace?: string;
  /** A prefix for all keys. */
  readonly base?: string;
  /** The default time to live of items, in seconds. 0 means no expiry. */
  readonly ttl?: number;
  /**
   * Called when a watch fails (it is then retried), or when a watch listener throws. Default:
   * `console.error`.
   */
  readonly onError?: (error: unknown) => void;
}

interface ItemOptions {
  readonly ttl?: number;
}

interface Item {
  readonly key: string;
  readonly options?: ItemOptions;
}

type ChangeListener = (event: 'update' | 'remove', key: string) => unknown;

const RULES: Rules = {
  ...CLIENT_RULES,
  endpoints: checkedElsewhere,
  // Accepted but unused (`checkedElsewhere` accepts any value): Nitro passes this module's name as
  // `driver` among the options.
  driver: checkedElsewhere,
  client: rule(
    'a KvClient',
    (value) => typeof (value as KvClient | null)?.namespace === 'function',
  ),
  base: checkText,
  ttl: (value, name) => value === null || checkDuration(value, name),
  onError: checkFunction,
};
/** Connection options, which do not apply if a client is passed in. */
const CONNECTION_OPTIONS = [
  'endpoints',
  'timeout',
  'consistency',
  'retry',
  'retryWhenFull',
  'token',
  'user',
  'headers',
  'fetch',
  'WebSocket',
  'tracing',
] as const;

/** The backoff before a failed watch is restarted. */
const RETRY = { pauseMsMin: 500, pauseMsMax: 30_000 };

function logError(error: unknown): void {
  // oxlint-disable-next-line no-console
  console.error('kvstore: error in a watch of unstorage, which is retried:', error);
}

// A default export, because Nitro loads a driver by its module name.
// oxlint-disable-next-line import/no-default-export
export default function kvstore(options: KvDriverOptions) {
  checkOptions(options, RULES);
  const { endpoints, client, namespace, base = '', ttl, onError = logError } = options;
  if (endpoints === undefined && client === undefined) {
    throw invalid('the driver needs endpoints or a client');
  }
  const ineffectiveOption =
    client && CONNECTION_OPTIONS.find((name) => options[name] !== undefined);
  if (ineffectiveOption)
    throw invalid(`${ineffectiveOption} has no effect together with client: set it on that client`);
  const clientOptions = Object.fromEntries(
    Object.entries(options).filter(([name]) => name in CLIENT_RULES),
  );
  const kv = adapterClient(
    client ?? new KvClient(endpoints ?? [], clientOptions),
    namespace,
    'unstorage',
  );
  const prefix = base === '' ? '' : `${base.replace(/:$/, '')}:`;

  const put = async (key: string, value: unknown, itemOptions?: ItemOptions): Promise<void> => {
    await kv.put(cacheKeyOf(prefix, key), value, { ttl: itemOptions?.ttl ?? ttl ?? 0 });
  };
  const watchControllers = new Set<AbortController>();
  /**
   * Passes changes to `onChange`, and restarts the watch when it fails. Rejects only if `onError`
   * throws: unstorage has no way to report the error of a watch, and an unhandled rejection would
   * end the process.
   */
  const forwardChanges = async (
    firstWatch: Watch,
    onChange: ChangeListener,
    signal: AbortSignal,
  ): Promise<void> => {
    let currentWatch = firstWatch;
    let fromRevision: number | undefined = firstWatch.revision;
    const backoff = new Backoff(RETRY);
    while (!signal.aborted) {
      try {
        for await (const { type, key } of currentWatch) {
          backoff.reset();
          const event = type === 'put' ? 'update' : 'remove';
          // The promise routes both an exception and a rejection of the listener to `onError`,
          // without holding up the watch.
          new Promise((resolve) => resolve(onChange(event, key.slice(prefix.length)))).catch(
            onError,
          );
        }
        return;
      } catch (thrown) {
        if (KvError.is(thrown) && thrown.details['closed'] === true) return;
        onError(thrown);
        if (KvError.is(thrown, 'REVISION_COMPACTED')) {
          // The outage was longer than the history retention: continue from the current revision.
          fromRevision = undefined;
        } else {
          // Resume after the last delivered revision. If the failed watch has none, keep the
          // previous starting point.
          fromRevision = currentWatch.revision || fromRevision;
          await sleep(backoff.nextMs(), signal).catch(() => undefined);
        }
      }
      const from = fromRevision === undefined ? {} : { fromRevision };
      currentWatch = kv.watch(prefix, { signal, omitLarge: true, ...from });
    }
  };

  return {
    name: 'kvstore',
    options,
    getInstance: () => kv,
    hasItem: async (key: string) =>
      (await kv.get(cacheKeyOf(prefix, key), { omitLarge: true })) !== undefined,
    getItem: async (key: string) => (await kv.get(cacheKeyOf(prefix, key)))?.text() ?? null,
    getItems: async (items: readonly Item[]) => {
      const entries = await kv.getMany(items.map(({ key }) => cacheKeyOf(prefix, key)));
      return items.map(({ key }, i) => ({ key, value: entries[i]?.text() ?? null }));
    },
    getItemRaw: async (key: string) => (await kv.get(cacheKeyOf(prefix, key)))?.value ?? null,
    setItem: put,
    setItems: async (items: readonly (Item & { readonly value: string })[], all?: ItemOptions) => {
      await writeAll(items, ({ key, value, options: own }) => put(key, value, { ...all, ...own }));
    },
    setItemRaw: put,
    removeItem: async (key: string) => {
      await kv.delete(cacheKeyOf(prefix, key));
    },
    getMeta: async (key: string) => {
      const entry = await kv.get(cacheKeyOf(prefix, key), { omitLarge: true });
      if (entry === undefined) return null;
      const { createdAt, updatedAt, expiresAt, revision } = entry;
      return {
        ...(createdAt && { birthtime: createdAt }),
        ...(updatedAt && { mtime: updatedAt }),
        ...(expiresAt && { ttl: Math.ceil((expiresAt.getTime() - Date.now()) / 1_000) }),
        size: entry.size,
        revision,
      };
    },
    getKeys: async (subPrefix = '') => {
      const keys: string[] = [];
      for await (const key of kv.keys(prefix + subPrefix)) keys.push(key.slice(prefix.length));
      return keys;
    },
    clear: async (subPrefix = '') => {
      const all = prefix + subPrefix;
      // Without a prefix, delete the range that begins at the lowest possible key, which covers all
      // keys.
      await kv.deleteRange(all === '' ? { start: '\0' } : all);
    },
    watch: async (onChange: ChangeListener) => {
      const controller = new AbortController();
      const currentWatch = kv.watch(prefix, { signal: controller.signal, omitLarge: true });
      await currentWatch.ready;
      watchControllers.add(controller);
      forwardChanges(currentWatch, onChange, controller.signal)
        .finally(() => watchControllers.delete(controller))
        .catch(rethrow);
      return () => controller.abort();
    },
    dispose: async () => {
      for (const controller of watchControllers) controller.abort();
      if (client === undefined) await kv.close();
    },
  };
}
