/**
 * Builds the text of responses, and precomputes the parts that repeat. The text is Latin-1: one
 * byte per character.
 */
import { STATUS_CODES } from 'node:http';

export type AnswerBody = string | Uint8Array;

const statusLines = new Map(
  Object.entries(STATUS_CODES).map(([status, reason]) => [
    Number(status),
    `HTTP/1.1 ${status} ${reason ?? ''}\r\n`,
  ]),
);

/** Returns a response head without the last lines, which the connection adds from `ResponseHeadEndings`. */
export function responseHead(status: number, fields: string, length: number | undefined): string {
  const line = statusLines.get(status) ?? `HTTP/1.1 ${status} \r\n`;
  if (length === undefined) return line + fields;
  return `${line}${fields}content-length: ${length}\r\n`;
}

/** The last lines of every head: the date, and whether the connection stays open. */
export class ResponseHeadEndings {
  readonly #keepAlive: string;
  #second = 0;
  #keepAliveEnding = '';
  #closingEnding = '';

  /** `idleMsMax` is announced in the Keep-Alive header, rounded down to whole seconds as node:http does. */
  constructor(idleMsMax: number) {
    this.#keepAlive = `Connection: keep-alive\r\nKeep-Alive: timeout=${Math.floor(idleMsMax / 1_000)}\r\n\r\n`;
  }

  /** `last` is true for the last response on the connection. */
  endingAt(nowMs: number, last: boolean): string {
    const second = Math.floor(nowMs / 1_000);
    if (second !== this.#second) {
      this.#second = second;
      const date = `Date: ${new Date(second * 1_000).toUTCString()}\r\n`;
      this.#keepAliveEnding = date + this.#keepAlive;
      this.#closingEnding = `${date}Connection: close\r\n\r\n`;
    }
    return last ? this.#closingEnding : this.#keepAliveEnding;
  }
}
