/**
 * Signs frames as they leave the process. Services within a process exchange frames unsigned (see
 * `frame.ts` in `contract`).
 *
 * Invariant: every message, request and answer passes `sign` before it reaches the underlying bus.
 */
import {
  type Bus,
  type BusMessage,
  type BusStatus,
  type BusSubscription,
  type Payload,
  payloadBytes,
} from '@kvstore/contract';

export class SigningBus implements Bus {
  readonly #inner: Bus;
  readonly #sign: (payload: Payload) => Uint8Array;

  constructor(inner: Bus, sign: (frame: Uint8Array) => Uint8Array) {
    this.#inner = inner;
    this.#sign = (payload) => sign(payloadBytes(payload));
  }

  get status(): BusStatus {
    return this.#inner.status;
  }

  publish(subject: string, payload: Payload): boolean {
    return this.#inner.publish(subject, this.#sign(payload));
  }

  request(subject: string, payload: Payload, timeoutMs: number): Promise<Payload> {
    return this.#inner.request(subject, this.#sign(payload), timeoutMs);
  }

  subscribe(subject: string, handler: (message: BusMessage) => void): BusSubscription {
    return this.#inner.subscribe(subject, (message) => {
      const { payload, isRequest } = message;
      const respond = (answer: Payload): void => message.respond(this.#sign(answer));
      handler({ subject: message.subject, payload, isRequest, respond });
    });
  }

  reconnect(): void {
    this.#inner.reconnect();
  }

  probe(): void {
    this.#inner.probe();
  }

  close(): Promise<void> {
    return this.#inner.close();
  }
}
