/** The methods of `Election`. */
import { JSON_TYPE } from '../gen/value-kind.ts';
import type { Held } from '../keys/atomic.ts';
import {
  checkedElsewhere,
  checkFunction,
  describeValue,
  givenOptions,
  type Rules,
} from '../model/checks.ts';
import { checkDuration } from '../model/duration.ts';
import type { Entry } from '../model/entry.ts';
import { type CallOptions, checkSignal } from '../model/options.ts';
import { encodeValue, tryParseJson } from '../model/value.ts';
import { errorListener } from './error-listener.ts';
import type { Host } from './host.ts';
import type { Lock, LockOptions } from './locks/lock.ts';
import { isFencedOff, isOutage, type JobFailure, OutageBackoff } from './outages.ts';

export interface Leader<Value = unknown> {
  readonly value: Value;
  /** The fencing token, which grows with each leadership. */
  readonly revision: number;
}

export interface LeadOptions<Value = unknown> extends Pick<LockOptions, 'ttl' | 'margin'> {
  /** What others need to know of the leader, such as its address. */
  readonly value?: Value;
  /** Ends the candidacy, and aborts the signal of the job. */
  readonly signal?: AbortSignal;
  /** Gets each outage, each loss of the leadership, and what the job throws after its signal has aborted. Default: `console.error`. */
  readonly onError?: (error: unknown) => void;
}

export interface Leadership extends Held {
  /** Aborts when the leadership may be lost, and when the candidacy ends. */
  readonly signal: AbortSignal;
}

/** How one attempt to lead has ended. */
type TermEnd =
  | { readonly kind: 'finished' }
  | { readonly kind: 'interrupted' | 'not-elected'; readonly error: unknown }
  | JobFailure;

const LEAD_RULES: Rules = {
  ttl: checkDuration,
  margin: checkDuration,
  value: checkedElsewhere,
  signal: checkSignal,
  onError: checkFunction,
};

export async function lead(
  { kv, closing }: Host,
  name: string,
  job: (leadership: Leadership) => unknown,
  options: LeadOptions,
): Promise<void> {
  checkFunction(job, 'the job');
  const {
    ttl = '15s',
    margin = 0,
    value: given = null,
    onError,
  } = givenOptions(options, LEAD_RULES);
  // A lock has no content type, so the text "7" would be read as a number without its quotes.
  const { text: value = given } = encodeValue(given, JSON_TYPE);
  const ending = AbortSignal.any(closing.concat(options.signal ?? []));
  const report = errorListener(onError, () => `the candidacy for ${describeValue(name)}`);
  const runJob = async (lock: Lock): Promise<TermEnd> => {
    const { revision, namespaceName } = lock;
    const signal = AbortSignal.any([lock.signal, ending]);
    try {
      await job({ name, namespaceName, revision, signal });
    } catch (error) {
      // A job may stop with any error when its signal aborts.
      if (!signal.aborted) {
        const isLost = await isFencedOff(kv, lock, error, ending);
        return { kind: isLost ? 'interrupted' : 'job-failed', error };
      }
      if (!isAbortOf(signal, error)) report(error);
    }
    return signal.aborted ? { kind: 'interrupted', error: signal.reason } : { kind: 'finished' };
  };
  const onLockError = (error: unknown): TermEnd => {
    if (!ending.aborted && !isOutage(error)) throw error;
    return { kind: 'not-elected', error };
  };
  const backoff = new OutageBackoff();
  while (!ending.aborted) {
    const lockOptions = { ttl, margin, value, signal: ending };
    const end = await kv.withLock(name, runJob, lockOptions).catch(onLockError);
    if (end.kind === 'job-failed') throw end.error;
    if (end.kind === 'finished' || ending.aborted) return;
    if (end.kind === 'interrupted') backoff.reset();
    report(end.error);
    await backoff.pause(ending);
  }
}

function isAbortOf(signal: AbortSignal, error: unknown): boolean {
  return error === signal.reason || (error instanceof Error && error.name === 'AbortError');
}

export async function readLeader<Value>(
  { kv }: Host,
  name: string,
  options?: CallOptions,
): Promise<Leader<Value> | undefined> {
  return leaderOf(await kv.get(name, options));
}

export async function* observeLeaders<Value>(
  { kv }: Host,
  name: string,
  options: Pick<CallOptions, 'signal'>,
): AsyncGenerator<Leader<Value> | undefined, void> {
  const watch = kv.watch({ start: name, end: `${name}\0` }, { ...options, current: true });
  for await (const { events } of watch.batches()) {
    if (events.length === 0) yield undefined;
    for (const event of events) yield event.type === 'put' ? leaderOf(event.entry) : undefined;
  }
}

function leaderOf<Value>(entry: Entry | undefined): Leader<Value> | undefined {
  if (entry === undefined) return undefined;
  // A candidate in another language may have written plain text.
  const json = tryParseJson(entry.text());
  return {
    value: (json === undefined ? entry.text() : json) as Value,
    revision: entry.createRevision,
  };
}
