/**
 * A fully received request, with the methods to respond to it. The handler may keep references to
 * the request's properties, such as `body`.
 *
 * The object also holds its response. Responses must leave in the order of their requests, so
 * `respond` only stores the response in public fields, from which the connection writes it.
 */
import type { Socket } from 'node:net';
import { assert } from '@kvstore/std';
import { responseHead, type AnswerBody } from './answer.ts';

/** Receives the responses of one connection. */
export interface AnswerSink {
  readonly socket: Socket;
  isBackedUp(request: Http1Request): boolean;
  /** Called when `request` has been answered. Earlier requests may still be pending. */
  onAnswered(request: Http1Request): void;
  /** Closes the connection once the requests in flight are answered. */
  drain(): void;
}

export interface AnswerParts {
  readonly parts: AsyncIterable<Uint8Array>;
  readonly onDone: () => void;
  readonly onError: (error: unknown) => void;
}

export class Http1Request {
  readonly method: string;
  /** The request target as it was sent: origin form, printable ASCII, without `#`. */
  readonly target: string;
  /** When the request's first bytes were read, according to `performance.now()`. */
  readonly arrivedMs: number;
  /** A view of the socket's read buffer. Holding the view keeps at most 64 KiB of other bytes in memory. */
  readonly body: Buffer;
  /** The next request on the same connection. */
  next: Http1Request | undefined;
  /** Complete header lines to add to the response, besides those from the handler. */
  extraHeaderLines = '';
  /**
   * The response's status line, handler fields and Content-Length, in Latin-1. Empty until the
   * request is answered.
   */
  head = '';
  /** The response body, as Latin-1 text or bytes. */
  responseBody: AnswerBody = '';
  /** A streamed response body, used instead of `responseBody`. */
  parts: AnswerParts | undefined;
  readonly #requestFields: readonly string[];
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
    this.#requestFields = fields;
    this.body = body;
    this.arrivedMs = arrivedMs;
  }

  get socket(): Socket {
    return this.#sink.socket;
  }

  /** Whether earlier responses on the request's connection are still unsent. */
  get isBackedUp(): boolean {
    return this.#sink.isBackedUp(this);
  }

  get answered(): boolean {
    return this.head !== '';
  }

  /**
   * Returns the value of a request header. Only the headers listed in the hot edge's `fields`
   * option are available. `name` must be in lower case.
   */
  field(name: string): string | undefined {
    const fields = this.#requestFields;
    // The array holds alternating names and values.
    for (let i = 0; i < fields.length; i += 2) if (fields[i] === name) return fields[i + 1];
    return undefined;
  }

  /** Closes the connection after this response, and those of the other requests in flight. */
  closeAfterResponse(): void {
    this.#sink.drain();
  }

  /**
   * Sends the response; call it only once. `fields` are complete header lines with CRLF, excluding
   * Content-Length, Date and Connection. `body` is bytes or Latin-1 text, or undefined for a
   * response without a length (204, 304). A HEAD request gets only the length.
   */
  respond(status: number, fields: string, body: AnswerBody | undefined): void {
    assert(!this.answered, 'a request was answered twice');
    this.head = responseHead(status, fields + this.extraHeaderLines, body?.length);
    if (body !== undefined && this.method !== 'HEAD') this.responseBody = body;
    this.#sink.onAnswered(this);
  }

  /**
   * Streams a response body of `length` bytes; call it only once. The next part is pulled when the
   * peer has read most of the earlier ones. If `parts` throws or the peer disconnects, the
   * connection is cut, so that a truncated body never looks complete. Resolves when everything is
   * written, or rethrows the error of `parts`. A HEAD request gets only the length.
   */
  respondInParts(
    status: number,
    fields: string,
    length: number,
    parts: AsyncIterable<Uint8Array>,
  ): Promise<void> {
    assert(!this.answered, 'a request was answered twice');
    this.head = responseHead(status, fields + this.extraHeaderLines, length);
    if (this.method === 'HEAD') {
      this.#sink.onAnswered(this);
      return Promise.resolve();
    }
    return new Promise((resolve, reject) => {
      this.parts = { parts, onDone: resolve, onError: reject };
      this.#sink.onAnswered(this);
    });
  }
}
