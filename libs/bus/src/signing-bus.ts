/**
 * The boundary of a process whose services exchange unsigned frames (`frame.ts` of `contract`).
 *
 * Invariant: every message, request and answer passes `sign` before it reaches the bus behind.
 */
import type { Bus, BusMessage, BusStatus, BusSubscription } from '@kvstore/contract';

export class SigningBus implements Bus {
  readonly #behind: Bus;
  readonly #sign: (frame: Uint8Array) => Uint8Array;

  constructor(behind: Bus, sign: (frame: Uint8Array) => Uint8Array) {
    this.#behind = behind;
    this.#sign = sign;
  }

  get status(): BusStatus {
    return this.#behind.status;
  }

  publish(subject: string, payload: Uint8Array): boolean {
    return this.#behind.publish(subject, this.#sign(payload));
  }

  request(subject: string, payload: Uint8Array, timeoutMs: number): Promise<Uint8Array> {
    return this.#behind.request(subject, this.#sign(payload), timeoutMs);
  }

  subscribe(subject: string, handler: (message: BusMessage) => void): BusSubscription {
    return this.#behind.subscribe(subject, (message) => {
      const { payload, isRequest } = message;
      const respond = (answer: Uint8Array): void => message.respond(this.#sign(answer));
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
