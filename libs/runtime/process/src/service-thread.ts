/**
 * A service in its own thread: `ServiceThread` is the main thread's side, `threadStart` the
 * worker's.
 *
 * Invariant: neither thread outlives the other. When the service's thread exits without a call of
 * `stop`, the process exits with the same code. Code 0 becomes 1, because the exit was not
 * requested. The thread is never restarted alone.
 *
 * Exception: if `mayEnd` is set, the process continues without the thread.
 */
import { once } from 'node:events';
import { type Transferable, Worker } from 'node:worker_threads';
import type { PortEnd } from '@kvstore/bus';
import { Shutdown, type RequireCloneable, type ThreadLinks } from '@kvstore/lifecycle';
import type { MetricFamily } from '@kvstore/metrics';
import { setDialDefaults } from '@kvstore/outbound';
import { lacksDescriptors } from '@kvstore/std';
import { openKeyring } from './encryption/open-keyring.ts';
import type { ServiceStart } from './run-service.ts';
import { serviceLogger } from './service-logger.ts';
import { stopOn } from './stop-on.ts';

/** The `workerData` of every service thread. */
export interface ThreadData<Values = unknown> extends Pick<
  ServiceStart<Values>,
  'config' | 'memory'
> {
  readonly ports: Readonly<Record<string, PortEnd>>;
  /** The message ports to the other gateway threads. Set only for a gateway thread. */
  readonly links?: ThreadLinks;
}

/** Messages that every service thread handles. */
export type ToEveryThread =
  { readonly kind: 'stop' } | { readonly kind: 'metrics'; readonly id: number };

/** The reply to the message with this `id`. */
export interface ThreadAnswer {
  readonly kind: 'answer';
  readonly id: number;
  readonly result: unknown;
}

/**
 * The default timeout of `ask`, meant for requests that the thread can answer without asking
 * another process.
 */
const REPLY_TIMEOUT_MS = 1_000;
/**
 * V8 divides the young generation into three parts of 8 MiB: two semi-spaces, and a space for large
 * objects.
 */
const HEAP_LIMITS = { maxYoungGenerationSizeMb: 24 };

export class ServiceThread<To, From extends { readonly kind: string }> {
  readonly #name: string;
  readonly #worker: Worker;
  readonly #pendingRequests = new Map<number, (result: unknown) => void>();
  #lastId = 0;
  #isStopping = false;
  /** Set by a process that can keep serving without this thread. */
  mayEnd = false;
  #hasEnded = false;

  /** Does not compile if a message can hold a function. */
  constructor(
    name: string & NoInfer<RequireCloneable<To | From>>,
    program: URL,
    data: ThreadData,
    onMessage: (message: From) => void,
  ) {
    this.#name = name;
    const transferList = Object.values(data.ports).map(({ port }) => port);
    transferList.push(...(data.links?.ports.values() ?? []));
    this.#worker = new Worker(program, {
      workerData: data,
      transferList,
      resourceLimits: HEAP_LIMITS,
    });
    this.#worker.on('message', (message: From | ThreadAnswer) => {
      if (isAnswer(message)) this.#pendingRequests.get(message.id)?.(message.result);
      else onMessage(message);
    });
    this.#worker.on('error', (error) => {
      // A thread that could not start exits next, and its owner tries again later.
      if (!this.mayEnd || !lacksDescriptors(String(error))) throw error;
    });
    this.#worker.on('exit', (code) => {
      this.#hasEnded = true;
      if (!this.#isStopping && !this.mayEnd) process.exit(code === 0 ? 1 : code);
    });
  }

  get hasEnded(): boolean {
    return this.#hasEnded;
  }

  post(message: To | ToEveryThread, transferList: readonly Transferable[] = []): void {
    this.#worker.postMessage(message, transferList);
  }

  /** Sends a request to the thread. Resolves with the answer, or with undefined after `timeoutMs`. */
  ask(
    makeRequest: (id: number) => To | ToEveryThread,
    timeoutMs = REPLY_TIMEOUT_MS,
  ): Promise<unknown> {
    return new Promise((resolve) => {
      const id = ++this.#lastId;
      const settle = (result: unknown): void => {
        clearTimeout(timer);
        this.#pendingRequests.delete(id);
        resolve(result);
      };
      const timer = setTimeout(() => settle(undefined), timeoutMs);
      this.#pendingRequests.set(id, settle);
      this.post(makeRequest(id));
    });
  }

  /** Returns the thread's metrics, or none if the thread does not answer in time. */
  async families(): Promise<readonly MetricFamily[]> {
    const families = await this.ask((id) => ({ kind: 'metrics', id }));
    return (families as readonly MetricFamily[] | undefined) ?? [];
  }

  /** Rejects if a step of the thread's shutdown failed. */
  async stop(): Promise<void> {
    if (this.#hasEnded) return;
    this.#isStopping = true;
    const ended = once(this.#worker, 'exit') as Promise<[number]>;
    this.post({ kind: 'stop' });
    const [code] = await ended;
    if (code !== 0 && !this.mayEnd)
      throw new Error(`the ${this.#name} thread ended with code ${code}`);
  }
}

function isAnswer(message: { readonly kind: string }): message is ThreadAnswer {
  return message.kind === 'answer';
}

/**
 * Builds a service's start context inside its worker thread. The context's `shutdown` ends only
 * that thread.
 */
export async function threadStart(data: ThreadData): Promise<ServiceStart> {
  const start = statelessThreadStart(data);
  return { ...start, keyring: await openKeyring(start.config, start.log) };
}

/** Like `threadStart`, for a service that stores nothing, and so needs no encryption keys. */
export function statelessThreadStart<Values>({
  config,
  memory,
}: ThreadData<Values>): ServiceStart<Values> {
  const log = serviceLogger(config);
  process.on('uncaughtException', stopOn(log));
  // Info lines are dropped, because the main thread already logs the shutdown.
  const problemLog = {
    event: (...[level, ...line]: Parameters<typeof log.event>) => {
      if (level !== 'info') log.event(level, ...line);
    },
  };
  setDialDefaults();
  return { config, memory, log, shutdown: new Shutdown({ log: problemLog }) };
}
