/**
 * Times calls on a set of keys, and checks each answer outside the measured time. The keys are used
 * in turn, and each by one call at a time, so the right answer is always known.
 */
import assert from 'node:assert/strict';
import { isDeepStrictEqual } from 'node:util';
import type { Connection } from './connections.ts';
import type { Work } from './works.ts';

export const KEY_COUNT = 64;

interface KeyState {
  readonly key: string;
  documentIndex: number;
  revision: number;
}

export class CheckedKeys {
  readonly #connection: Connection;
  readonly #documents: readonly object[];
  readonly #free: KeyState[];

  /** The keys begin with `name`, so an error names the store and the protocol. */
  constructor(name: string, connection: Connection, documents: readonly object[]) {
    this.#connection = connection;
    this.#documents = documents;
    this.#free = Array.from({ length: KEY_COUNT }, (_, at) => ({
      key: `${name}-${at}`,
      documentIndex: at,
      revision: 0,
    }));
  }

  /** Resolves to the latency in ms. Rejects if the call fails or its answer is wrong. */
  async call(operation: Work['operation']): Promise<number> {
    const state = this.#free.shift();
    assert(state !== undefined, 'there are more callers than keys');
    const latencyMs = await (operation === 'get' ? this.#get(state) : this.#put(state));
    this.#free.push(state);
    return latencyMs;
  }

  async callEachKey(operation: Work['operation']): Promise<void> {
    await Promise.all(Array.from({ length: KEY_COUNT }, () => this.call(operation)));
  }

  async #get({ key, documentIndex }: KeyState): Promise<number> {
    const startMs = performance.now();
    const document = await this.#connection.get(key);
    const latencyMs = performance.now() - startMs;
    if (isDeepStrictEqual(document, this.#documents[documentIndex])) return latencyMs;
    throw new Error(`a get of ${key} did not return its last put: ${JSON.stringify(document)}`);
  }

  async #put(state: KeyState): Promise<number> {
    const documentIndex = (state.documentIndex + 1) % this.#documents.length;
    const startMs = performance.now();
    const revision = await this.#connection.put(state.key, documentIndex);
    const latencyMs = performance.now() - startMs;
    if (Number.isNaN(revision) || revision <= state.revision) {
      throw new Error(
        `a put of ${state.key} returned revision ${revision} after ${state.revision}`,
      );
    }
    state.documentIndex = documentIndex;
    state.revision = revision;
    return latencyMs;
  }
}
