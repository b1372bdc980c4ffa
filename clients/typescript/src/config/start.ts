/**
 * Starts a configuration. The first reading of the store decides:
 *
 *   valid               it starts with that
 *   none in time        it starts from the cache file, or fails without a usable one
 *   invalid, or failed  it fails, because the file may hold what the store has revoked
 */
import { errorListener } from '../coordination/error-listener.ts';
import { messageOf } from '../coordination/error-message.ts';
import type { Host } from '../coordination/host.ts';
import { withinTime } from '../http/deadline.ts';
import { checkOptions, invalid } from '../model/checks.ts';
import { KvError } from '../model/errors.ts';
import { withAnySignal } from '../runtime/abort.ts';
import { rethrow } from '../runtime/rethrow.ts';
import { ConfigCache } from './cache.ts';
import { type Config, type ConfigParts, LiveConfig } from './config.ts';
import { ConfigFeed, type Reading } from './feed.ts';
import { CONFIG_RULES, type ConfigOptions, prefixesOf } from './options.ts';
import { PrefixViews, type ViewingClient } from './prefix-views.ts';
import { ForeignFileError } from './private-file.ts';
import { withoutExpired } from './state.ts';
import { type Parser, parserOf, validate, type ValidState } from './validation.ts';

interface Start extends ConfigParts {
  readonly parse: Parser;
  readonly timeoutMs: number;
  /** Aborts when the configuration closes. */
  readonly signal: AbortSignal;
}

type Readings = AsyncGenerator<Reading, void, undefined>;

/** What the cache file offers. */
type Fallback =
  | ValidState
  | { readonly kind: 'missing' }
  | { readonly kind: 'unusable'; readonly error: unknown };

export async function openConfig<Value>(
  kv: ViewingClient,
  { context, closing }: Host,
  givenPrefixes: string | readonly string[],
  options: ConfigOptions<Value> = {},
): Promise<Config<Value>> {
  checkOptions(options, CONFIG_RULES);
  const { cacheFile, onError } = options;
  if (cacheFile?.endsWith('/'))
    throw invalid(`the cache file ${cacheFile} names a folder: name a file`);
  const parse = parserOf(options);
  const prefixes = prefixesOf(givenPrefixes);
  const cache = cacheFile === undefined ? undefined : new ConfigCache(cacheFile, context, prefixes);
  const report = errorListener(onError, () => `loading the configuration ${prefixes.join(', ')}`);
  const timeoutMs = context.pipeline.transport.timeoutOf(options);
  const stopping = new AbortController();
  const stop = (): void => stopping.abort();
  const started = Promise.withResolvers<Config<Value>>();
  withAnySignal([...closing, options.signal, stopping.signal], async (signal) => {
    try {
      signal.throwIfAborted();
      const feed = new ConfigFeed(new PrefixViews(kv, context, prefixes, signal), parse, signal);
      await run({ feed, cache, report, stop, parse, timeoutMs, signal }, started.resolve);
    } catch (error) {
      stop();
      started.reject(error);
    }
  }).catch(rethrow);
  return started.promise;
}

/** Follows the store until the signal aborts. Rejects only if the start fails. */
async function run<Value>(start: Start, onStarted: (config: Config<Value>) => void): Promise<void> {
  const readings: Readings = start.feed.readings();
  const first = readings.next();
  const config = await begin<Value>(start, first);
  onStarted(config);
  // The first reading may come only now. Applying it again changes nothing.
  for (let next = await first; !next.done && !start.signal.aborted; next = await readings.next())
    config.apply(next.value).catch(rethrow);
}

async function begin<Value>(
  start: Start,
  first: ReturnType<Readings['next']>,
): Promise<LiveConfig<Value>> {
  const { cache, report, signal, timeoutMs } = start;
  const inTime = withinTime(first, timeoutMs, signal).catch(() => undefined);
  let fallback = await readFallback(start);
  if (fallback.kind === 'unusable' && (fallback.error as Error).cause instanceof ForeignFileError)
    throw fallback.error;
  // Asked during the wait for the store, so that it does not delay the start.
  const otherStore =
    fallback.kind === 'valid' && cache?.checkStore({ signal, timeout: `${timeoutMs}ms` });
  const reading = (await inTime)?.value;
  signal.throwIfAborted();
  if (reading) {
    if (reading.kind !== 'valid') throw reading.error;
    if (fallback.kind === 'unusable') report(fallback.error);
    const config = new LiveConfig<Value>(reading, start);
    await config.apply(reading);
    return config;
  }
  const error = await otherStore;
  signal.throwIfAborted();
  if (error) fallback = { kind: 'unusable', error };
  return beginStale(start, fallback, timeoutError(start));
}

function beginStale<Value>(start: Start, fallback: Fallback, cause: KvError): LiveConfig<Value> {
  const { cache, report } = start;
  if (cache === undefined) throw cause;
  if (fallback.kind === 'missing')
    throw withDetail(cause, `there is no cache file ${cache.path} yet`);
  if (fallback.kind === 'unusable') throw withDetail(cause, messageOf(fallback.error));
  const { revision } = fallback.state;
  report(
    withDetail(cause, `starting with the stale state of revision ${revision} in ${cache.path}`),
  );
  return new LiveConfig<Value>(fallback, start);
}

async function readFallback({ cache, parse }: Start): Promise<Fallback> {
  try {
    const state = await cache?.read();
    if (cache === undefined || state === undefined) return { kind: 'missing' };
    const validation = await validate(withoutExpired(state, Date.now()), parse);
    if (validation.kind === 'valid') return validation;
    return { kind: 'unusable', error: cache.unusable(validation.error.message, validation.error) };
  } catch (error) {
    return { kind: 'unusable', error };
  }
}

function timeoutError({ feed: { outage }, timeoutMs }: Start): KvError {
  const reason = outage === undefined ? '' : ` (${messageOf(outage)})`;
  const message = `the store has not sent the configuration within ${timeoutMs} ms${reason}`;
  return new KvError('DEADLINE_EXCEEDED', message, { retryable: true, cause: outage });
}

function withDetail(
  { code, message, retryable, details, cause }: KvError,
  detail: string,
): KvError {
  return new KvError(code, `${message}; ${detail}`, { retryable, problem: details, cause });
}
