/**
 * A client that knows several gateways, as real programs do. After a failed request it switches to
 * the next gateway. If the connection was refused, nothing was sent, so it retries the same request
 * there at once.
 */
import type { DeleteOperation, GetOperation, PutOperation, WriteCondition } from '@kvstore/testing';
import { type PutCall, REFUSED, type StoreClient } from './store-client.ts';

type Result = (DeleteOperation | GetOperation | PutOperation)['result'];

export class MovingClient implements StoreClient {
  readonly #stores: readonly StoreClient[];
  #at: number;

  /** `first` is the index of the gateway to start with. */
  constructor(stores: readonly StoreClient[], first: number) {
    this.#stores = stores;
    this.#at = first % stores.length;
  }

  get protocol() {
    return this.#store.protocol;
  }

  put(call: PutCall): Promise<PutOperation['result']> {
    return this.#ask((store) => store.put(call));
  }

  delete(key: string, condition?: WriteCondition): Promise<DeleteOperation['result']> {
    return this.#ask((store) => store.delete(key, condition));
  }

  get(key: string): Promise<GetOperation['result']> {
    return this.#ask((store) => store.get(key));
  }

  close(): void {
    for (const each of this.#stores) each.close();
  }

  get #store(): StoreClient {
    return this.#stores[this.#at] as StoreClient;
  }

  async #ask<Answer extends Result>(
    request: (store: StoreClient) => Promise<Answer>,
  ): Promise<Answer> {
    for (let tries = 1; ; tries++) {
      const result = await request(this.#store);
      if (result.kind !== 'unknown' && result.kind !== 'not-applied') return result;
      this.#at = (this.#at + 1) % this.#stores.length;
      if (result.code !== REFUSED || tries === this.#stores.length) return result;
    }
  }
}
