/**
 * Answers queries, page by page. Reading one page could take as long as hundreds of other requests.
 * So that those requests are not held up, a page is cut short after `SLICE_MS`, and `AnswerQueue`
 * decides in which turn of the event loop each page is read.
 *
 * A query waits twice: until the replica has applied the position that the query asks for, and then
 * in that queue.
 */
import {
  beginQueryReply,
  type BusMessage,
  decodeQueryRequest,
  encodeQueryReply,
  type FrameCodec,
  FrameKind,
  type QueryRequest,
  ReadStatus,
  sealQueryReply,
} from '@kvstore/contract';
import { ByteWriter, type Clock, type Timers } from '@kvstore/std';
import { AnswerQueue } from './answer-queue.ts';
import type { Readers } from './readers.ts';
import { isReached, type Served, whenReached } from './served.ts';
import { SLICE_MS } from './turn-time.ts';
import type { AwaitedPosition, Waiters } from './waiters.ts';

export interface QueryServerOptions {
  readonly frames: FrameCodec;
  readonly waiters: Waiters;
  /** The replica, as seen by the code that answers reads. */
  readonly served: Served;
  readonly readers: Pick<Readers, 'recordRead'>;
  readonly clock: Clock;
  readonly timers: Timers;
}

/**
 * A query that may be answered, because the replica has applied the index and revision that it
 * waited for.
 */
interface ReadyQuery {
  readonly message: BusMessage;
  readonly request: QueryRequest;
  readonly awaited: AwaitedPosition;
  /** After this time, the gateway asks another storage. */
  readonly deadlineMs: number;
}

const EMPTY_BYTES = new Uint8Array(0);

export class QueryServer {
  readonly #options: QueryServerOptions;
  readonly #queue: AnswerQueue;
  /** Pages are written here, and copied once, into their frame. */
  readonly #page = new ByteWriter(0);
  answeredCount = 0;

  constructor(options: QueryServerOptions) {
    this.#options = options;
    this.#queue = new AnswerQueue(options.clock, options.timers);
  }

  onQuery(message: BusMessage): void {
    const { frames, waiters, served, readers, clock } = this.#options;
    const request = frames.receive(message.payload, FrameKind.query, decodeQueryRequest)?.body;
    if (request === undefined) return;
    const { minIndex, minRevision, waitMs } = request;
    const deadlineMs = clock.monotonicMs() + waitMs;
    const awaited = { index: minIndex, revision: minRevision };
    // Record the read: the leader sends entries sooner to a storage that has readers.
    readers.recordRead(awaited);
    whenReached(served, waiters, awaited, waitMs, (status) => {
      if (status === ReadStatus.served) this.#enqueue({ message, request, awaited, deadlineMs });
      else this.#refuse(message, status);
    });
  }

  #enqueue(ready: ReadyQuery): void {
    const isQueued = this.#queue.enqueue((startMs) => this.#answer(ready, startMs));
    if (!isQueued) this.#refuse(ready.message, ReadStatus.overloaded);
  }

  #answer({ message, request, awaited, deadlineMs }: ReadyQuery, startMs: number): void {
    const { served, clock } = this.#options;
    // Check `isReached` again, because the replica may have stopped serving, or replaced its store,
    // while the query was queued.
    if (startMs >= deadlineMs || !isReached(served, awaited)) {
      this.#refuse(message, ReadStatus.behind);
      return;
    }
    const isTimeUp = (): boolean => clock.monotonicMs() - startMs >= SLICE_MS;
    let body: Uint8Array;
    try {
      const machine = served.stateMachine();
      const page = beginQueryReply(this.#page.clear(), ReadStatus.served, machine.revision);
      body = machine.query(request.query, isTimeUp, page);
    } catch (error) {
      // `tryConfineError` returns true if the error concerns only this query, and not the whole replica.
      if (served.tryConfineError(error)) return this.#refuse(message, ReadStatus.failed);
      // The store cannot be read. 'behind' makes the gateway ask another storage at once.
      this.#refuse(message, ReadStatus.behind);
      served.onFailure(error);
      return;
    }
    this.answeredCount += 1;
    this.#reply(message, body);
  }

  #refuse(message: BusMessage, status: ReadStatus): void {
    const { revision } = this.#options.served.stateMachine();
    this.#reply(message, encodeQueryReply({ status, revision, result: EMPTY_BYTES }));
  }

  #reply(message: BusMessage, body: Uint8Array): void {
    const { frames, served } = this.#options;
    const { accessRevision } = served.stateMachine();
    message.respond(sealQueryReply(frames, accessRevision, body));
  }
}
