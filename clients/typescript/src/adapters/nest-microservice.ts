/**
 * A transport for NestJS microservices: it reads a pull sink (a change feed whose cursor the store
 * keeps), and calls the handlers of `@EventPattern` with each change.
 *
 * Invariants
 *   1. Changes are handled one at a time, in the order of the feed. A handler that fails is
 *      retried, and later changes wait for it.
 *   2. The cursor of the sink advances past a change only after the change's handlers have
 *      succeeded.
 */
import { type CustomTransportStrategy, Server } from '@nestjs/microservices';
import type { Change } from '../gen/operations.ts';
import type { KvClient } from '../kv-client.ts';
import { checkName, checkOptions } from '../model/checks.ts';
import { Backoff } from '../runtime/backoff.ts';
import { sleep } from '../runtime/timer.ts';

export type { Change } from '../gen/operations.ts';

export interface KvSinkOptions {
  /** The name of a sink with the destination `pull`. */
  readonly sink: string;
  /** If a service has several instances, only the holder of this lock reads, and the others stand by. */
  readonly lock?: string;
}

/**
 * The number of changes in a page. A page is acknowledged as a whole, so after a crash this many
 * changes may be redelivered.
 */
const PAGE_CHANGES = 100;
const WAIT_SECONDS = 10;
/**
 * The client divides this timeout among the gateways that it tries. Each share must exceed
 * `WAIT_SECONDS`.
 */
const TIMEOUT = '60s';
const RETRY = { pauseMsMin: 100, pauseMsMax: 10_000 };

/** The pattern of an `@EventPattern` handler is `*`, a namespace, or `namespace/prefix`. */
export class KvSinkServer extends Server implements CustomTransportStrategy {
  override readonly transportId = Symbol('kvstore');
  readonly #kv: KvClient;
  readonly #options: KvSinkOptions;
  readonly #closed = new AbortController();
  #running: Promise<void> | undefined;
  readonly #backoff = new Backoff(RETRY);

  constructor(kv: KvClient, options: KvSinkOptions) {
    super();
    checkOptions(options, { sink: checkName, lock: checkName });
    checkName(options.sink, 'sink');
    this.#kv = kv;
    this.#options = options;
  }

  /**
   * Starts reading the sink in the background, without waiting for the store. A failed read is
   * logged and retried.
   */
  listen(callback: () => void): void {
    for (const pattern of this.getHandlers().keys()) {
      checkNamespace(pattern, this.#kv.namespaceName);
      if (pattern === '*' || !pattern.endsWith('*')) continue;
      throw new TypeError(
        `The pattern ${pattern} is matched as a prefix, and does not support wildcards: remove the *`,
      );
    }
    const { signal } = this.#closed;
    const { sink, lock } = this.#options;
    const consume = (): Promise<void> =>
      lock === undefined
        ? this.#consume(signal)
        : this.#kv.withLock(lock, (held) => this.#consume(AbortSignal.any([signal, held.signal])), {
            signal,
          });
    // `#retry` rejects only when the server is closed, which is not an error.
    this.#running = this.#retry(`Reading the sink ${sink}`, consume, signal).catch(() => undefined);
    callback();
  }

  /** Waits for the running handler to finish. */
  async close(): Promise<void> {
    this.#closed.abort();
    await this.#running;
  }

  on(): never {
    throw new TypeError('KvSinkServer has no events: it logs its errors');
  }

  // oxlint-disable-next-line typescript/no-unnecessary-type-parameters
  unwrap<Client>(): Client {
    return this.#kv as Client;
  }

  /** Begins at the stored cursor, which an operator may have moved. Ends only by throwing. */
  async #consume(signal: AbortSignal): Promise<void> {
    const { sink } = this.#options;
    let after = '';
    try {
      for (;;) {
        const request = { sink, after, limit: PAGE_CHANGES, wait_seconds: WAIT_SECONDS };
        const page = await this.#kv.call('Changes', request, { signal, timeout: TIMEOUT });
        this.#backoff.reset();
        for (const change of page.changes ?? []) await this.#handle(change, signal);
        after = page.next ?? after;
      }
    } finally {
      // A page is acknowledged by requesting the next one. Closing may have aborted that request,
      // so send one more.
      if (this.#closed.signal.aborted && after !== '') {
        await this.#kv.call('Changes', { sink, after, limit: 1 }, { timeout: '2s' });
      }
    }
  }

  async #handle(change: Change, signal: AbortSignal): Promise<void> {
    for (const [pattern, handler] of this.getHandlers()) {
      if (handler.isEventHandler !== true || !matches(pattern, change)) continue;
      // Nest reports an error of a handler as an Observable that fails. The empty `forEach` turns
      // the Observable into a promise, which then rejects.
      const handle = async (): Promise<void> =>
        this.transformToObservable(await handler(change, {})).forEach(() => undefined);
      await this.#retry(`The handler of ${pattern} for the change ${change.id}`, handle, signal);
    }
  }

  /** Retries until `work` succeeds. Rejects when `signal` aborts. */
  async #retry(what: string, work: () => Promise<void>, signal: AbortSignal): Promise<void> {
    for (;;) {
      signal.throwIfAborted();
      try {
        await work();
        this.#backoff.reset();
        return;
      } catch (thrown) {
        signal.throwIfAborted();
        const ms = this.#backoff.nextMs();
        const cause = (thrown as Partial<Error> | undefined)?.message ?? String(thrown);
        this.logger.error(`${what} failed, and will be retried in ${ms} ms: ${cause}`);
        await sleep(ms, signal);
      }
    }
  }
}

/**
 * A change of type `reset` applies to a whole key prefix instead of one key, so it matches every
 * pattern that overlaps that prefix.
 */
function matches(pattern: string, { type, namespace = '', key = '' }: Change): boolean {
  if (pattern === '*') return true;
  const wanted = pattern.includes('/') ? pattern : `${pattern}/`;
  // A reset without a namespace covers the whole store. Its empty name is a prefix of every
  // pattern.
  const name = namespace === '' ? '' : `${namespace}/${key}`;
  return name.startsWith(wanted) || (type === 'reset' && wanted.startsWith(name));
}

/** A sink may cover many namespaces. A client with a namespace of its own must get only that one. */
function checkNamespace(pattern: string, namespace: string): void {
  if (namespace === 'default' || pattern.split('/')[0] === namespace) return;
  throw new TypeError(
    `The pattern ${pattern} reaches beyond the client's namespace: use the pattern ${namespace}, or pass client.namespace('default') to get the changes of all namespaces`,
  );
}
