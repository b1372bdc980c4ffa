/**
 * Makes keys expire behind a backlog, so that for a while they are expired and not yet removed. The backlog is in another
 * namespace, which the change log does not cover.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { Limits } from '@kvstore/contract';
import { eventually } from '@kvstore/testing';
import { numberedKeys } from '../actions/choices.ts';
import { type Focus, keysOf } from '../actions/focus.ts';
import { commit } from '../actions/transactions.ts';
import { INBOX_KEEPER, SHARED_FOLDER } from '../people.ts';
import type { Administrator } from '../store/administrator.ts';
import { Caller } from './caller.ts';

const WAVES = 2;
const BACKLOG_SECONDS = 3;
const BACKLOG = { namespace: 'backlog' };
const KEYS_PER_SECOND = 4 * Limits.transactionOperationsMax;

export class ExpiryWaves {
  readonly focuses: readonly Focus[];
  /** Whether the keys of a wave are about to expire, or wait for their removal. */
  isDue = false;
  readonly #writer: Caller;
  readonly #admin: Administrator;

  constructor(callers: readonly Caller[], admin: Administrator) {
    const { person, wire, scene, home } = callers.find(
      (each) => each.person === INBOX_KEEPER && !each.client,
    )!;
    this.#writer = new Caller(`${person}-waves`, person, wire, scene);
    this.#admin = admin;
    this.focuses = [SHARED_FOLDER, home].map((folder) => ({ folder, group: 'brief' }));
  }

  async run(seed: number): Promise<void> {
    for (let wave = 0; wave < WAVES; wave++) {
      // The store removes keys faster than it writes them. So each second adds keys that expire at the same moment.
      for (let ttlSeconds = BACKLOG_SECONDS; ttlSeconds > 0; ttlSeconds--) {
        const second = sleep(1_000);
        await this.#writeBacklog(ttlSeconds);
        if (ttlSeconds === 1) await this.#writeKeys(seed + wave);
        await second;
      }
      this.isDue = true;
      await this.#untilBacklogIsRemoved().finally(() => (this.isDue = false));
    }
  }

  async #writeBacklog(ttlSeconds: number): Promise<void> {
    const operationsMax = Limits.transactionOperationsMax;
    const writes = numberedKeys(`${ttlSeconds}/`, KEYS_PER_SECOND / operationsMax).map((name) => {
      const success = numberedKeys(`${name}/`, operationsMax).map(
        (key) => ({ type: 'put', key, value: '', ttl_seconds: ttlSeconds }) as const,
      );
      return this.#admin.call('Transaction', { ...BACKLOG, success });
    });
    await Promise.all(writes);
  }

  /** One transaction gives all keys the same time. */
  #writeKeys(seed: number): Promise<void> {
    const writer = this.#writer;
    writer.beginAction(seed, this.focuses[0]);
    const expiry = { ttlSeconds: 1 };
    const success = this.focuses
      .flatMap(keysOf)
      .map((key) => ({ kind: 'put', key, value: writer.drawDocument(key), expiry }) as const);
    return commit(writer, { success });
  }

  /** Only a read of a given revision shows the keys that have expired. */
  #untilBacklogIsRemoved(): Promise<void> {
    return eventually('the expired keys are removed', async () => {
      const page = { ...BACKLOG, revision: await this.#admin.revision(), limit: 1 };
      return !(await this.#admin.call('List', page)).entries?.length;
    });
  }
}
