/**
 * Two regions that cannot reach each other need a third party to decide which may be the primary.
 * That is the witness, a third store. This class reads and replaces the failover lock there: one
 * key with a JSON value, in the `default` namespace. `facts.ts` describes the fields.
 *
 * A restore may bring back an old value of the lock, which must count as a different lock. So in
 * memory, a lock's id is the stored id, then `@` and the key's create revision.
 */
import type { Peer } from '../mirror/peer.ts';
import { ask } from './ask.ts';
import type { Lock } from './facts.ts';

interface Entry {
  readonly value?: string;
  readonly create_revision?: number;
}

export class Witness {
  readonly #store: Peer;
  readonly #timeoutMs: number;
  readonly #key: string;

  constructor(store: Peer, key: string, timeoutMs: number) {
    this.#store = store;
    this.#timeoutMs = timeoutMs;
    this.#key = key;
  }

  /**
   * Reads the lock linearizably. Rejects if the witness does not answer, or the key holds something
   * else.
   */
  async read(): Promise<Lock | 'missing'> {
    const key = this.#key;
    // Read in a transaction, in case the witness's address points at a mirror (a standby or an
    // edge) by mistake. A mirror might answer a plain read with a stale copy of the lock, but it
    // refuses transactions.
    const answer = await ask(this.#store, '/transaction', this.#timeoutMs, {
      operations: [{ type: 'get', key }],
    });
    const [result] = (answer as { results: [{ entry?: Entry | null }] }).results;
    if (!result.entry) return 'missing';
    const lock = parseLock(result.entry.value ?? '');
    if (lock === undefined)
      throw new Error(`the key ${key} is not a lock: delete it, or change failover.lock`);
    return { ...lock, id: `${lock.id}@${result.entry.create_revision}` };
  }

  /**
   * Replaces the lock by compare-and-set, and returns whether that succeeded. The value is compared
   * as well as the revision, because a recreated witness reuses revisions.
   */
  async swap(from: Lock | 'missing', to: Lock): Promise<boolean> {
    const key = this.#key;
    const compare =
      from === 'missing'
        ? [{ key, target: 'exists', number: 0 }]
        : [
            { key, target: 'value', value: encodeLock(from) },
            { key, target: 'create_revision', number: Number(from.id.split('@')[1]) },
          ];
    const success = [{ type: 'put', key, value: encodeLock(to), content_type: 'text/plain' }];
    const answer = await ask(this.#store, '/transaction', this.#timeoutMs, { compare, success });
    return (answer as { succeeded?: boolean }).succeeded === true;
  }

  close(): void {
    this.#store.close();
  }
}

/** Returns the lock as it is stored, without the `@` and revision that `read` appends to the id. */
function encodeLock({ pair, id, generation, beat }: Lock): string {
  return JSON.stringify({ pair, id: id.split('@')[0], generation, beat });
}

/**
 * Returns undefined unless `text` is exactly what `encodeLock` would write. `swap` compares the
 * stored value with the re-encoded lock, so any other spelling could never be replaced.
 */
function parseLock(text: string): Lock | undefined {
  try {
    const lock = JSON.parse(text) as Lock;
    const hasNumbers = Number.isSafeInteger(lock.generation) && Number.isSafeInteger(lock.beat);
    return hasNumbers && typeof lock.pair === 'string' && encodeLock(lock) === text
      ? lock
      : undefined;
  } catch {
    return undefined;
  }
}
