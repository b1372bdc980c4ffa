/** The retries that the manual asks of a program without the client library. */
import { randomUUID } from 'node:crypto';
import { setTimeout as sleep } from 'node:timers/promises';
import type { OperationName, ReplyOf, RequestOf } from '@kvstore/client';
import { routes } from '../../../../clients/typescript/src/gen/operations.ts';
import { CODES_OF_FAULTS } from '../rules/progress.ts';
import { CallError, isUnknown, type WatchRequest, type Wire } from './wire.ts';

interface Retries {
  /** One of this many writes has an idempotency key, and is repeated after an unknown outcome. */
  readonly writesPerKey: number;
  /** The definite errors after which a call is repeated. */
  readonly codes: ReadonlySet<string>;
  readonly pauseMs: number;
  /** Default: the timeout of the call. */
  readonly forMs?: number;
}

const USUAL_RETRIES: Retries = {
  writesPerKey: 2,
  codes: new Set(['RATE_LIMITED', 'OVERLOADED']),
  pauseMs: 100,
};
/** These outlast any fault. */
export const INSISTENT_RETRIES: Retries = {
  writesPerKey: 1,
  codes: CODES_OF_FAULTS,
  pauseMs: 20,
  forMs: 60_000,
};
/** The errors that an idempotency key remembers. Any other one says nothing about earlier attempts. */
const REMEMBERED: ReadonlySet<string> = new Set(['CONDITION_FAILED', 'KEY_NOT_FOUND']);

export class RetryingWire implements Wire {
  readonly #wire: Wire;
  readonly #retries: Retries;
  #writes = 0;

  constructor(wire: Wire, retries = USUAL_RETRIES) {
    this.#wire = wire;
    this.#retries = retries;
  }

  async call<Name extends OperationName>(name: Name, request: RequestOf<Name>, timeoutMs: number) {
    const { writesPerKey, codes, pauseMs, forMs = timeoutMs } = this.#retries;
    const hasKey = routes[name].once && this.#writes++ % writesPerKey === 0;
    const sent = hasKey ? { ...request, idempotency_key: randomUUID() } : request;
    const deadline = performance.now() + forMs;
    for (let mayBeApplied = false; ; await sleep(pauseMs)) {
      try {
        const reply = await this.#wire.call(name, sent, timeoutMs);
        return mayBeApplied ? (withUnknownItems(reply) as ReplyOf<Name>) : reply;
      } catch (error) {
        if (!(error instanceof CallError) || REMEMBERED.has(error.code)) throw error;
        const isRetried = isUnknown(error.code) ? hasKey : codes.has(error.code);
        if (!isRetried || performance.now() > deadline) {
          throw mayBeApplied ? new CallError('COMMIT_UNKNOWN', error.message) : error;
        }
        mayBeApplied ||= isUnknown(error.code);
      }
    }
  }

  watch(request: WatchRequest, signal: AbortSignal) {
    return this.#wire.watch(request, signal);
  }

  close() {
    return this.#wire.close();
  }
}

function withUnknownItems(reply: object): object {
  if (!('results' in reply)) return reply;
  const results = (reply.results as readonly { code?: string }[]).map((item) =>
    item.code === undefined || REMEMBERED.has(item.code) ? item : { code: 'COMMIT_UNKNOWN' },
  );
  return { ...reply, results };
}
