/** A whole request and the way of its answer. Its members are the handler's to keep. */
import type { Socket } from 'node:net';
import { assert } from '@kvstore/std';
import { answerText, type AnswerBody } from './answer.ts';

/** Takes the answers of one connection. */
export interface AnswerSink {
  readonly socket: Socket;
  isBackedUp(request: Http1Request): boolean;
  /** `request` has its answer; those before it may not have theirs. */
  answered(request: Http1Request): void;
}

export interface AnswerParts {
  readonly parts: AsyncIterable<Uint8Array>;
  readonly done: () => void;
  readonly failed: (error: unknown) => void;
}

export class Http1Request {
  readonly method: string;
  /** As it was sent: origin form, printable ASCII, without `#`. */
  readonly target: string;
  /** When its first bytes were read, as `performance.now()` tells it. */
  readonly arrivedMs: number;
  /** A view of what the socket read: at most 64 KiB of its memory besides itself. */
  readonly body: Buffer;
  /** The request after it on its connection. */
  next: Http1Request | undefined;
  /** Whole lines that the answer gets besides those of the handler. */
  moreFields = '';
  /** Status line, fields of the handler, and length: Latin-1. */
  head = '';
  /** What follows the head: Latin-1 text, or bytes that are long enough to leave by themselves. */
  payload: AnswerBody = '';
  /** Instead of a payload: what follows the head, part by part. */
  parts: AnswerParts | undefined;
  readonly #fields: readonly string[];
  readonly #sink: AnswerSink;

  constructor(
    sink: AnswerSink,
    method: string,
    target: string,
    fields: readonly string[],
    body: Buffer,
    arrivedMs: number,
  ) {
    this.#sink = sink;
    this.method = method;
    this.target = target;
    this.#fields = fields;
    this.body = body;
    this.arrivedMs = arrivedMs;
  }

  /** Of its connection. */
  get socket(): Socket {
    return this.#sink.socket;
  }

  /** Whether earlier answers on its connection are still unsent. */
  get isBackedUp(): boolean {
    return this.#sink.isBackedUp(this);
  }

  get answered(): boolean {
    return this.head !== '';
  }

  /** The value of a field that the edge was told to keep; `name` in lower case. */
  field(name: string): string | undefined {
    const fields = this.#fields;
    for (let i = 0; i < fields.length; i += 2) if (fields[i] === name) return fields[i + 1];
    return undefined;
  }

  /**
   * Answers, once. `fields`: whole lines, each with CRLF, without Content-Length, Date and Connection.
   * `body`: bytes, or text of which every character is one byte; undefined for an answer without a length
   * (204, 304). A HEAD gets the length only.
   */
  respond(status: number, fields: string, body: AnswerBody | undefined): void {
    assert(!this.answered, 'a request was answered twice');
    this.head = answerText(status, fields + this.moreFields, body?.length);
    if (body !== undefined && this.method !== 'HEAD') this.payload = body;
    this.#sink.answered(this);
  }

  /**
   * Answers, once, with a body of `length` bytes that comes in parts. The next one is taken when the peer has
   * taken most of those before. When `parts` throws, or the peer is gone, the connection is cut, so that a short
   * body never looks whole. Resolves when all is written, or throws what `parts` threw. A HEAD gets the length only.
   */
  respondParts(
    status: number,
    fields: string,
    length: number,
    parts: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    assert(!this.answered, 'a request was answered twice');
    this.head = answerText(status, fields + this.moreFields, length);
    if (this.method === 'HEAD') {
      this.#sink.answered(this);
      return Promise.resolve();
    }
    return new Promise((resolve, reject) => {
      this.parts = { parts, done: resolve, failed: reject };
      this.#sink.answered(this);
    });
  }
}
