/**
 * Orders pipelined requests, which Node dispatches concurrently. Consecutive reads may run
 * concurrently, and so may consecutive writes, which the store applies in order. But a read must
 * see all earlier writes and no later ones (RFC 9112, 9.3.2), so reads and writes wait for each
 * other.
 */
import type { IncomingMessage, ServerResponse } from 'node:http';
import type { Socket } from 'node:net';

/** Consecutive reads, or consecutive writes, on one connection. */
interface Turn {
  readonly isRead: boolean;
  /** The turn's last response. Responses are sent in order, so the turn is over once it is sent. */
  last: ServerResponse;
  /** Resolves when the previous turn is over, and the requests of this turn may run. */
  readonly begins: Promise<void>;
}

const IMMEDIATELY = Promise.resolve();

export class Turns {
  readonly #turns = new WeakMap<Socket, Turn>();

  /** Resolves when the request may be served. */
  waitForTurn({ method, socket }: IncomingMessage, response: ServerResponse): Promise<void> {
    const isRead = method === 'GET' || method === 'HEAD';
    const previous = this.#turns.get(socket);
    const isOver =
      previous === undefined || previous.last.writableFinished || previous.last.destroyed;
    if (!isOver && previous.isRead === isRead) {
      previous.last = response;
      return previous.begins;
    }
    const begins = isOver ? IMMEDIATELY : whenClosed(previous.last);
    this.#turns.set(socket, { isRead, last: response, begins });
    return begins;
  }
}

function whenClosed(response: ServerResponse): Promise<void> {
  return new Promise((resolve) => response.once('close', () => resolve()));
}
