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
  readonly #behind: Bus;
  readonly #sign: (payload: Payload) => Uint8Array;

  constructor(behind: Bus, sign: (frame: Uint8Array) => Uint8Array) {
    this.#behind = behind;
    this.#sign = (payload) => sign(payloadBytes(payload));
  }

  get status(): BusStatus {
    return this.#behind.status;
  }

  publish(subject: string, payload: Payload): boolean {
    return this.#behind.publish(subject, this.#sign(payload));
  }

  request(subject: string, payload: Payload, timeoutMs: number): Promise<Payload> {
    return this.#behind.request(subject, this.#sign(payload), timeoutMs);
  }

  subscribe(subject: string, handler: (message: BusMessage) => void): BusSubscription {
    return this.#behind.subscribe(subject, (message) => {
      const { payload, isRequest } = message;
      const respond = (answer: Payload): void => message.respond(this.#sign(answer));
      handler({ subject: message.subject, payload, isRequest, respond });
    });
  }

  reconnect(): void {
    this.#behind.reconnect();
  }

  probe(): void {
    this.#behind.probe();
  }

  close(): Promise<void> {
    return this.#behind.close();
  }
}
