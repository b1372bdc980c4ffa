/**
 * A wire over several gateways, as real programs have. After a failed call it switches to the next gateway. If the
 * connection was refused, nothing was sent, so it sends the same request there at once.
 */
import type { OperationName, RequestOf } from '@kvstore/client';
import { CODES_OF_FAULTS } from './model/rules/progress.ts';
import { CallError, ConnectionRefused, type WatchRequest, type Wire } from './model/wires/wire.ts';

export class FailoverWire implements Wire {
  readonly #wires: readonly Wire[];
  #turn: number;

  /** `turn` is the index of the first gateway. */
  constructor(wires: readonly Wire[], turn: number) {
    this.#wires = wires;
    this.#turn = turn;
  }

  async call<Name extends OperationName>(name: Name, request: RequestOf<Name>, timeoutMs: number) {
    for (let tries = 0; tries < this.#wires.length; tries++) {
      try {
        return await this.#wire.call(name, request, timeoutMs);
      } catch (error) {
        if (error instanceof CallError && CODES_OF_FAULTS.has(error.code)) this.#turn++;
        if (!(error instanceof ConnectionRefused)) throw error;
      }
    }
    throw new CallError('UNAVAILABLE', 'every gateway has refused the connection');
  }

  watch(request: WatchRequest, signal: AbortSignal) {
    return this.#wire.watch(request, signal);
  }

  async close(): Promise<void> {
    for (const wire of this.#wires) await wire.close();
  }

  get #wire(): Wire {
    return this.#wires[this.#turn % this.#wires.length] as Wire;
  }
}
