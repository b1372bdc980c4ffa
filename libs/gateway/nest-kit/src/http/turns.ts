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
  readonly begins: Promise<void>;
}

const NOW = Promise.resolve();

export class Turns {
  readonly #turns = new WeakMap<Socket, Turn>();

  /** Resolves when the request may be served. */
  take({ method, socket }: IncomingMessage, answer: ServerResponse): Promise<void> {
    const isRead = method === 'GET' || method === 'HEAD';
    const before = this.#turns.get(socket);
    const isOver = before === undefined || before.last.writableFinished || before.last.destroyed;
    if (!isOver && before.isRead === isRead) {
      before.last = answer;
      return before.begins;
    }
    const begins = isOver ? NOW : closed(before.last);
    this.#turns.set(socket, { isRead, last: answer, begins });
    return begins;
  }
}

function closed(answer: ServerResponse): Promise<void> {
  return new Promise((resolve) => answer.once('close', () => resolve()));
}
