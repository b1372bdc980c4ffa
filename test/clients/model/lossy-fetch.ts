/** A `fetch` that delays requests, loses requests and answers, and delivers a request after its retry. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Fetch } from '@kvstore/client';
import type { Random } from '@kvstore/std';

export class LossyFetch {
  lost = 0;
  readonly #random: Random;
  readonly #spared: string;
  readonly #late: Promise<unknown>[] = [];

  /** Requests whose URL or body contains `spared` are never lost. */
  constructor(random: Random, spared: string) {
    this.#random = random;
    this.#spared = spared;
  }

  readonly fetch: Fetch = async (url, request) => {
    const fate = this.#random.below(30);
    const delayMs = this.#random.below(20);
    const deliver = async () => (await fetch(url, request)).arrayBuffer();
    const isSpared =
      url.includes(this.#spared) || Buffer.from(request.body ?? '').includes(this.#spared);
    if (fate > 2 || isSpared) {
      if (fate < 8) await sleep(delayMs);
      return fetch(url, request);
    }
    if (fate === 1) await deliver();
    if (fate === 2) this.#late.push(sleep(20 + delayMs).then(deliver));
    this.lost++;
    throw new Error('the connection broke');
  };

  /** Resolves when the late requests have arrived. */
  async drain(): Promise<void> {
    await Promise.all(this.#late.splice(0));
  }
}
