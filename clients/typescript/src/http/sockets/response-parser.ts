/**
 * Parses one HTTP/1.1 response (RFC 9112) from the chunks of a socket. It refuses whatever leaves
 * the end of the body in doubt, because the next request would then get the rest as its answer.
 */
import { builtin, type Bytes } from './node.ts';
import { malformed, ResponseHead } from './response-head.ts';

export interface ParsedResponse {
  readonly head: ResponseHead;
  /** May be a view of the last chunk, so it is valid only until the socket reads again. */
  readonly body: Bytes;
  /** Whether another request may follow on the connection. */
  readonly isReusable: boolean;
}

type State =
  | 'head'
  | 'sized-body'
  | 'body-until-close'
  | 'chunk-size'
  | 'chunk-data'
  | 'chunk-end'
  | 'trailers'
  | 'done';

/** The limit of the head, and of a line between chunks. */
const TEXT_BYTES_MAX = 64 * 1_024;
const CHUNK_SIZE = /^([\da-f]{1,12})[\t ]*(?:;|$)/i;
const NO_CONTENT = 204;
const NOT_MODIFIED = 304;

export class ResponseParser {
  #state: State = 'head';
  #head: ResponseHead | undefined;
  /** The start of a head or a line whose end has not arrived. */
  #unparsed: Bytes | undefined;
  /** The bytes that the body or the current chunk still lacks. */
  #missingBytes = 0;
  readonly #parts: Bytes[] = [];

  /** Returns the response once it is complete. Throws if it is malformed. Keeps no view of `chunk`. */
  push(chunk: Bytes): ParsedResponse | undefined {
    const { Buffer } = builtin('buffer');
    const bytes = this.#unparsed === undefined ? chunk : Buffer.concat([this.#unparsed, chunk]);
    const firstNewPart = this.#parts.length;
    let at = 0;
    while (at < bytes.length && this.#state !== 'done') {
      const next = this.#step(bytes, at);
      if (next === undefined) break;
      at = next;
    }
    if (this.#state === 'done') return this.#response(at === bytes.length);
    this.#unparsed = at === bytes.length ? undefined : Buffer.from(bytes.subarray(at));
    const newParts = this.#parts.splice(firstNewPart);
    if (newParts.length > 0) this.#parts.push(Buffer.concat(newParts));
    return undefined;
  }

  /** Returns the response if the end of the connection completes it. */
  end(): ParsedResponse | undefined {
    return this.#state === 'body-until-close' ? this.#response(false) : undefined;
  }

  /** Returns the offset after what it has read, or undefined if it needs more bytes. */
  #step(bytes: Bytes, at: number): number | undefined {
    const state = this.#state;
    if (state === 'sized-body' || state === 'body-until-close' || state === 'chunk-data')
      return this.#readData(bytes, at);
    const delimiter = state === 'head' ? '\r\n\r\n' : '\r\n';
    const end = bytes.indexOf(delimiter, at);
    if ((end === -1 ? bytes.length : end) - at > TEXT_BYTES_MAX)
      throw malformed('its head or a line is too long');
    if (end === -1) {
      // A server of another protocol may never send an empty line.
      if (state === 'head' && !'HTTP/'.startsWith(bytes.toString('latin1', at, at + 5)))
        throw malformed('it has no status line');
      return undefined;
    }
    const text = bytes.toString('latin1', at, end);
    this.#state = state === 'head' ? this.#readHead(text) : this.#readLine(text);
    return end + delimiter.length;
  }

  #readHead(text: string): State {
    const head = new ResponseHead(text);
    // An interim response, such as 103, is followed by the real one.
    if (head.status < 200) return 'head';
    this.#head = head;
    if (head.status === NO_CONTENT || head.status === NOT_MODIFIED) return 'done';
    const length = head.get('content-length');
    const coding = head.get('transfer-encoding');
    if (coding !== null) {
      if (length !== null) throw malformed('it has both a length and a transfer coding');
      if (coding.toLowerCase() !== 'chunked') throw malformed('its transfer coding is unknown');
      return 'chunk-size';
    }
    if (length !== null && !/^\d{1,15}$/.test(length)) throw malformed('its length is not valid');
    this.#missingBytes = length === null ? Infinity : Number(length);
    if (length === null) return 'body-until-close';
    return this.#missingBytes === 0 ? 'done' : 'sized-body';
  }

  #readLine(line: string): State {
    if (this.#state === 'trailers') return line === '' ? 'done' : 'trailers';
    if (this.#state === 'chunk-end') {
      if (line !== '') throw malformed('a chunk is longer than its size');
      return 'chunk-size';
    }
    const size = CHUNK_SIZE.exec(line)?.[1];
    if (size === undefined) throw malformed('the size of a chunk is not valid');
    this.#missingBytes = Number.parseInt(size, 16);
    return this.#missingBytes === 0 ? 'trailers' : 'chunk-data';
  }

  #readData(bytes: Bytes, at: number): number {
    const end = Math.min(at + this.#missingBytes, bytes.length);
    this.#parts.push(bytes.subarray(at, end));
    this.#missingBytes -= end - at;
    if (this.#missingBytes === 0) this.#state = this.#state === 'chunk-data' ? 'chunk-end' : 'done';
    return end;
  }

  #response(endsCleanly: boolean): ParsedResponse {
    const head = this.#head as ResponseHead;
    const parts = this.#parts;
    const body = parts.length === 1 ? (parts[0] as Bytes) : builtin('buffer').Buffer.concat(parts);
    return { head, body, isReusable: endsCleanly && head.keepsConnection };
  }
}
