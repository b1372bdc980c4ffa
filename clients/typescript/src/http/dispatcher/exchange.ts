/**
 * One request at a dispatcher: collects its response, and aborts it when its deadline ends.
 *
 * Invariants
 *   1. the listener is called exactly once, at the deadline if not before, whatever the dispatcher does
 *   2. a request that was reported as unsent is never sent
 */
import type { Deadline } from '../deadline.ts';
import type { Answer } from '../fetch.ts';
import { builtin, type Bytes, type DispatchHandler } from './node.ts';

export interface ExchangeListener {
  onAnswer(answer: Answer): void;
  onFailure(failure: ExchangeFailure): void;
}

export interface ExchangeFailure extends Error {
  readonly isUnsent: boolean;
  /** The request was sent, and its connection was reset or stayed silent until the timeout. */
  readonly isConnectionDead: boolean;
}

const NO_STATUS = 0;
const utf8 = new TextDecoder();

export class Exchange implements DispatchHandler {
  readonly #deadline: Deadline;
  /** Undefined once it has been called. */
  #listener: ExchangeListener | undefined;
  /** Undefined until the request has a connection. */
  #abort: ((reason: Error) => void) | undefined;
  #status = NO_STATUS;
  #fields: readonly (Bytes | string)[] = [];
  readonly #chunks: Bytes[] = [];

  constructor(deadline: Deadline, listener: ExchangeListener) {
    this.#deadline = deadline;
    this.#listener = listener;
    deadline.onEnd = () => {
      const reason = cancellation();
      this.onError(reason);
      this.#abort?.(reason);
    };
  }

  get hasEnded(): boolean {
    return this.#listener === undefined;
  }

  onConnect(abort: (reason: Error) => void): void {
    if (this.hasEnded) abort(cancellation());
    else this.#abort = abort;
  }

  onHeaders(status: number, fields: readonly (Bytes | string)[]): boolean {
    this.#status = status;
    this.#fields = fields;
    return true;
  }

  onData(chunk: Bytes): boolean {
    this.#chunks.push(chunk);
    return true;
  }

  onComplete(): void {
    const headers = new ResponseHeaders(this.#fields);
    const chunks = this.#chunks;
    const body =
      chunks.length === 1 ? (chunks[0] as Bytes) : builtin('buffer').Buffer.concat(chunks);
    // Requests accept no other coding.
    const isGzip = body.length > 0 && headers.get('content-encoding')?.toLowerCase() === 'gzip';
    if (!isGzip) return this.#answer(headers, body);
    builtin('zlib').gunzip(body, (error, plain) =>
      error === null ? this.#answer(headers, plain) : this.onError(error),
    );
  }

  onError(cause: Error & { readonly code?: string }): void {
    const isSilent = this.#status === NO_STATUS;
    const isUnsent = isSilent && this.#abort === undefined;
    const isConnectionDead =
      isSilent && !isUnsent && (this.#deadline.isOver || cause.code === 'ECONNRESET');
    // A dispatcher may give one error to several requests, so that error is not changed.
    const failure = new Error('the request failed', { cause });
    this.#takeListener()?.onFailure(Object.assign(failure, { isUnsent, isConnectionDead }));
  }

  #answer(headers: ResponseHeaders, body: Bytes): void {
    // If decoding throws, the listener must still be there for the error.
    const answer = { status: this.#status, headers, text: utf8.decode(body) };
    this.#takeListener()?.onAnswer(answer);
  }

  #takeListener(): ExchangeListener | undefined {
    const listener = this.#listener;
    this.#listener = undefined;
    if (listener !== undefined) this.#deadline.onEnd = undefined;
    return listener;
  }
}

function cancellation(): Error {
  return new Error('the request was cancelled');
}

/** Decodes only the fields that are asked for. */
class ResponseHeaders {
  readonly #fields: readonly (Bytes | string)[];

  constructor(fields: readonly (Bytes | string)[]) {
    this.#fields = fields;
  }

  /** `name` is in lower case. */
  get(name: string): string | null {
    const fields = this.#fields;
    for (let i = 0; i < fields.length; i += 2) {
      const field = fields[i] as Bytes;
      if (field.length === name.length && field.toString('latin1').toLowerCase() === name)
        return (fields[i + 1] as Bytes).toString('latin1');
    }
    return null;
  }
}
