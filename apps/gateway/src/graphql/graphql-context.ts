/**
 * The context of one GraphQL document (a request) while it runs. Resolvers use it to call the
 * store.
 *
 * Two limits apply to the answer: `AnswerMemory` draws on the memory that all answers of the
 * gateway share, and `ValueRoom` caps the size of this answer's values.
 */
import type { OperationName, ReplyOf, RequestOf } from '@kvstore/api';
import { failure, FailureException, orThrow } from '@kvstore/contract';
import {
  type AnswerMemory,
  type Call,
  type Calls,
  type MessageEndpoint,
  messageEndpoint,
  type StoredEntries,
} from '@kvstore/service';
import type { ReadPoint } from '@kvstore/state-machine';
import { Semaphore } from '@kvstore/std';
import { AnswerText } from './answer-text.ts';
import { type RequestFields, requestOf } from './messages.ts';
import { ValueRoom } from './value-room.ts';

/** How many fields of a document may call the store concurrently. Each answer may have 4 MiB. */
const CONCURRENT_FIELDS_MAX = 16;

const TIMED_OUT = 'The document timed out before this field ran.';

/** The endpoint of each operation, made when it is first used. */
export class Endpoints {
  readonly #calls: Calls;
  readonly #cache: { [Name in OperationName]?: MessageEndpoint<Name> } = {};

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  forOperation<Name extends OperationName>(name: Name): MessageEndpoint<Name> {
    const cache: { [Each in Name]?: MessageEndpoint<Each> } = this.#cache;
    return (cache[name] ??= messageEndpoint(this.#calls, 'graphql', name));
  }
}

export class GraphqlContext {
  /** Builds the JSON text of the answer within its memory budget. */
  readonly text: AnswerText;
  readonly #endpoints: Endpoints;
  readonly #documentCall: Call;
  readonly #deadlineMs: number;
  readonly #valueBudget = new ValueRoom();
  readonly #memory: AnswerMemory;
  readonly #concurrencyLimit = new Semaphore(CONCURRENT_FIELDS_MAX);
  readonly #pages: StoredEntries[] = [];
  #headerNames: Set<string> | undefined;

  constructor(endpoints: Endpoints, document: Call, deadlineMs: number, memory: AnswerMemory) {
    this.text = new AnswerText(memory, deadlineMs);
    this.#memory = memory;
    this.#endpoints = endpoints;
    this.#documentCall = document;
    this.#deadlineMs = deadlineMs;
  }

  /**
   * Calls one API operation with the arguments of a field, within the document's deadline. With
   * `needsValue`, `Get` also reads a large value that is stored in chunks. Rejects with
   * `FailureException`.
   */
  run<Name extends OperationName>(
    name: Name,
    args: RequestFields<Name>,
    needsValue = false,
  ): Promise<ReplyOf<Name>> {
    return this.#run(name, () => requestOf(name, args), needsValue);
  }

  /**
   * Counts the results of a listing, in the state of its page if that is given. The page's revision
   * alone would also count the keys that have expired and wait for their removal.
   */
  count<Name extends 'List' | 'IndexQuery'>(
    name: Name,
    args: RequestFields<Name>,
    pagePoint?: ReadPoint,
  ): Promise<ReplyOf<Name>> {
    const point = pagePoint && { ...pagePoint, time: '' };
    return this.#run(name, () => ({ ...requestOf(name, args), ...point, count_only: true }), false);
  }

  async #run<Name extends OperationName>(
    name: Name,
    buildRequest: () => RequestOf<Name>,
    needsValue: boolean,
  ): Promise<ReplyOf<Name>> {
    const request = buildRequest();
    const arrivedMs = performance.now();
    // When the gateway's memory for answers runs short, only one answer at a time may keep growing.
    // Waiting for a lock can take long, so give up that right first, if this answer has it.
    // Otherwise the other answers would have to wait too.
    if (name === 'LockAcquire') this.#memory.finishGrowing();
    const answer = await this.#concurrencyLimit.run(() => {
      const { credentials, requestId, socket, forwardedFor } = this.#documentCall;
      const timeoutMs = Math.floor(this.#deadlineMs - performance.now());
      return this.#endpoints.forOperation(name)({
        credentials,
        requestId,
        socket,
        forwardedFor,
        arrivedMs,
        timeoutMs,
        hasDisconnected: () => this.#documentCall.hasDisconnected(),
        setHeader: this.#setHeader,
        memory: this.#memory,
        needsValue,
        request() {
          if (timeoutMs < 1) throw new FailureException(failure('DEADLINE_EXCEEDED', TIMED_OUT));
          return request;
        },
      });
    });
    return orThrow(answer);
  }

  /** All fields of a document share the headers of its answer. */
  readonly #setHeader: NonNullable<Call['setHeader']> = (name, value) => {
    this.#headerNames ??= new Set();
    if (!this.#headerNames.has(name)) this.#documentCall.setHeader?.(name, value);
    this.#headerNames.add(name);
  };

  /** Registers a page of a listing for `releasePages`. */
  holdPage(page: StoredEntries): void {
    this.#pages.push(page);
  }

  /** Drops the buffers of the listings (see `RangeResult.release`), once the answer has been sent. */
  releasePages(): void {
    for (const { parts } of this.#pages) for (const part of parts) part.release();
  }

  tryCountValues(bytes: number): boolean {
    return this.#valueBudget.tryCountValues(bytes);
  }

  /**
   * Counts a value that is added to the answer. Throws `FailureException` if the values exceed the
   * limit for one answer.
   */
  countValue(bytes: number): void {
    this.#valueBudget.countValue(bytes);
  }
}
