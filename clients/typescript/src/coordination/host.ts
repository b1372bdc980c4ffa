/** What transactions, elections, scheduled jobs and queues need of their client. */
import type { CallContext } from '../calls/call-context.ts';
import type { Call } from '../http/operation-call.ts';
import type { Tracing } from '../http/tracing.ts';
import type { Atomic } from '../keys/atomic.ts';
import type { WatchOptions } from '../live/watch/watch-options.ts';
import type { Watch } from '../live/watch/watch.ts';
import type { Entry } from '../model/entry.ts';
import type { ListOptions, PutOptions, ReadOptions } from '../model/options.ts';
import type { Page, PageOptions } from '../model/page.ts';
import type { KeyRange } from '../model/range.ts';
import type { Lock, LockOptions } from './locks/lock.ts';

export interface HostClient {
  readonly namespaceName: string;
  readonly call: Call;
  get(key: string, options?: ReadOptions): Promise<Entry | undefined>;
  getMany(keys: readonly string[], options?: ReadOptions): Promise<(Entry | undefined)[]>;
  put(key: string, value: unknown, options?: PutOptions): Promise<unknown>;
  atomic(): Atomic;
  count(range: KeyRange, options?: ReadOptions): Promise<number>;
  keys(range: KeyRange, options?: ListOptions): AsyncIterable<string>;
  list(range: KeyRange, options?: ListOptions): AsyncIterable<Entry>;
  listPage(range: KeyRange, options?: PageOptions): Promise<Page<Entry>>;
  watch(range: KeyRange, options?: WatchOptions): Watch;
  withLock<Result>(
    name: string,
    job: (lock: Lock) => Promise<Result>,
    options?: LockOptions,
  ): Promise<Result>;
}

export interface Host {
  readonly kv: HostClient;
  readonly context: CallContext;
  /** One of these aborts when the client closes. */
  readonly closing: readonly AbortSignal[];
  /** The client's default timeout. */
  readonly timeoutMs: number;
  readonly tracing: Tracing;
  /** Makes `close` wait for a call of several requests. */
  readonly track: <Result>(call: () => Promise<Result>) => Promise<Result>;
}
