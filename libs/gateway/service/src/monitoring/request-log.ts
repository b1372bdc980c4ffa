/**
 * Logs one line per request, either for all requests or only for slow and failed ones. Only the
 * second mode has a limit on lines per second. The caller asks `admitLine` first, and then calls
 * `write`.
 *
 * Invariant: a line contains no stored value, credentials or query string. A REST line contains the
 * path, which includes the key's name.
 */
import type { Socket } from 'node:net';
import type { Duplex } from 'node:stream';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { RequestCode } from '@kvstore/metrics';
import { plural } from '@kvstore/std';

export type Protocol = 'rest' | 'grpc' | 'graphql' | 'etcd';

/** These fields are read only when a request is logged or traced. */
export interface RequestFacts {
  readonly requestId: string;
  readonly socket?: Duplex | undefined;
  /** The address of the client, if a trusted proxy has forwarded it. */
  readonly forwardedFor?: string | undefined;
  /** Path and query. */
  readonly target?: string | undefined;
  /** The attributes that the protocol adds to the span of a traced request, once the request is answered. */
  spanAttributes?(): SpanAttributes;
}

export type SpanAttributes = Readonly<Record<string, string | number | undefined>>;

export function clientAddressOf({ forwardedFor, socket }: RequestFacts): string | undefined {
  return forwardedFor ?? (socket as Socket | undefined)?.remoteAddress;
}

interface CompletedRequest {
  readonly protocol: Protocol;
  readonly op: string;
  /**
   * True for an operation that waits for other clients, or scans any number of keys. Such a request
   * never counts as slow.
   */
  readonly isLongRunning: boolean;
  readonly code: RequestCode;
  readonly durationMs: number;
  readonly facts: RequestFacts;
  readonly traceId: string | undefined;
}

export interface RequestLogOptions {
  readonly which: 'slow_and_failed' | 'all';
  readonly slowMs: number;
  /** The number of gateway threads. The limit on lines per second is split among them. */
  readonly threads?: number;
}

/** Results that are part of normal operation, and do not count as failed. */
const EXPECTED_CODES: ReadonlySet<RequestCode> = new Set([
  'OK',
  'KEY_NOT_FOUND',
  'LEASE_NOT_FOUND',
  'CONDITION_FAILED',
]);
/** Limits the lines about slow and failed requests: during an outage, every request would be logged. */
const LINES_PER_SECOND_MAX = 100;
const TARGET_MAX = 256;

export class RequestLog {
  readonly #options: RequestLogOptions;
  readonly #log: EventLog;
  readonly #linesMax: number;
  /**
   * The number of slow and failed requests in the current one-second window. The first such request
   * starts the window.
   */
  #warningsThisSecond = 0;

  constructor(options: RequestLogOptions, log: EventLog) {
    this.#options = options;
    this.#log = log;
    this.#linesMax = Math.max(1, Math.floor(LINES_PER_SECOND_MAX / (options.threads ?? 1)));
  }

  /** Returns whether to log the request, and counts it toward the limit, if there is one. */
  admitLine(code: RequestCode, durationMs: number, isLongRunning: boolean): boolean {
    if (this.#options.which === 'all') return true;
    if (this.#warningOf(code, durationMs, isLongRunning) === undefined) return false;
    this.#warningsThisSecond += 1;
    if (this.#warningsThisSecond === 1) setTimeout(() => this.#endSecond(), 1_000).unref();
    return this.#warningsThisSecond <= this.#linesMax;
  }

  write({ protocol, op, isLongRunning, code, durationMs, facts, traceId }: CompletedRequest): void {
    const warning = this.#warningOf(code, durationMs, isLongRunning);
    this.#log.event(warning === undefined ? 'info' : 'warn', warning ?? 'request', {
      protocol,
      operation: op,
      target: facts.target?.replace(/\?.*$/s, '').slice(0, TARGET_MAX),
      code,
      duration_ms: Math.round(durationMs * 100) / 100,
      client: clientAddressOf(facts),
      request_id: facts.requestId,
      trace_id: traceId,
    });
  }

  #warningOf(code: RequestCode, durationMs: number, isLongRunning: boolean): string | undefined {
    if (!EXPECTED_CODES.has(code)) return 'failed request';
    return durationMs >= this.#options.slowMs && !isLongRunning ? 'slow request' : undefined;
  }

  #endSecond(): void {
    const suppressed = this.#warningsThisSecond - this.#linesMax;
    this.#warningsThisSecond = 0;
    if (suppressed > 0)
      this.#log.event(
        'warn',
        `${plural(suppressed, 'more request was', 'more requests were')} slow or failed in this second`,
      );
  }
}
