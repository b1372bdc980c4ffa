/**
 * One content under all factors: indexes, a schema, a lease, a sink, a mirror and watchers. The seed decides the
 * order of the operations, the protocol of each write, and how the keys are removed.
 */
import type { OperationName } from '@kvstore/api';
import type { MethodName } from '@kvstore/features/etcd/api';
import { type Dice, eventually } from '@kvstore/testing';
import { type Answer, ETCD_PROTOCOLS, PROTOCOLS } from './clients.ts';
import { type Content, PREFIX, times } from './contents.ts';
import type { Fields } from './rest-request.ts';
import { report, type Trial } from './trial.ts';
import { WATCH_KINDS, whileWatching } from './watchers.ts';
import {
  type Effect,
  entryOf,
  type Material,
  SCHEMA,
  WORST,
  WORST_OF_ETCD,
} from './worst-requests.ts';

const WRITERS = 8;
const BATCH_ENTRIES = 500;

interface Action {
  readonly name: string;
  readonly effect: Effect;
  /** One way to send the action for each protocol. */
  readonly ways: readonly { readonly protocol: string; readonly send: () => Promise<Answer> }[];
}

export class Scene {
  readonly #trial: Trial;
  readonly #content: Content;
  readonly #dice: Dice;
  #lease = 0;
  #version = 0;

  constructor(trial: Trial, content: Content, dice: Dice) {
    this.#trial = trial;
    this.#content = content;
    this.#dice = dice;
  }

  /** Indexes and schemas refuse values that are not JSON. */
  async addFactors(): Promise<void> {
    if (!this.#content.isJson) return;
    await addIndexes(this.#trial, 8);
    await this.#trial.clients.require('SchemaSet', { prefix: PREFIX, schema: SCHEMA });
  }

  /** Writes all keys under a new lease. */
  async fill(): Promise<void> {
    const granted = await this.#trial.clients.require('LeaseGrant', { ttl_seconds: 86_400 });
    this.#lease = granted['lease'] as number;
    const material = this.#material();
    await putAll(this.#trial, this.#content.keys, (n) => entryOf(material, n));
  }

  /** Sends each read in all protocols at once, `copies` times in each. */
  async read(copies: number): Promise<void> {
    for (const { name, ways } of this.#actions('read')) {
      // One key is cheap to read, and concurrent readers are what multiplies it.
      const count = name === 'Get' ? 2 * copies : copies;
      await this.#trial.step(name, () =>
        Promise.all(ways.flatMap(({ send }) => times(count, send))),
      );
    }
  }

  /** Sends each write in one protocol. Three consecutive values of `turn` cover all protocols. */
  async write(turn: number): Promise<void> {
    for (const { name, effect, ways } of this.#actions('atomic', 'stepwise')) {
      const { protocol, send } = ways[turn % ways.length]!;
      const title = `${name} in ${protocol}`;
      await (effect === 'atomic'
        ? this.#trial.atomicWrite(title, send)
        : this.#trial.step(title, send));
    }
  }

  /**
   * Removes all keys while watchers are open. The first removal has most of the work, and the
   * others get what it leaves.
   */
  async remove(turn: number): Promise<void> {
    const trial = this.#trial;
    const fates = await trial.step('watch', () =>
      whileWatching(trial.clients, WATCH_KINDS, async () => {
        for (const { name, ways } of this.#actions('removal')) {
          const { protocol, send } = ways[turn % ways.length]!;
          await trial.atomicWrite(`${name} in ${protocol}`, send);
        }
        await trial.deleteAll();
      }),
    );
    report(fates.join('\n'));
  }

  /** Lets `count` keys expire at about the same time. */
  async expire(count: number): Promise<void> {
    const trial = this.#trial;
    const { lease: _, ...entry } = entryOf(this.#material(), 0);
    await putAll(trial, count, (n) => ({ ...entry, key: this.#content.key(n), ttl_seconds: 1 }));
    await trial.step('expiry', () =>
      eventually('all keys have expired', async () => (await trial.keys()).length === 0),
    );
  }

  #material(): Material {
    return { content: this.#content, lease: this.#lease, version: this.#version++ };
  }

  /** The actions with these effects, in random order. */
  #actions(...effects: readonly Effect[]): readonly Action[] {
    const { clients } = this.#trial;
    const own = Object.entries(WORST).map(([name, [effect, request]]): Action => ({
      name,
      effect,
      ways: PROTOCOLS.map((protocol) => ({
        protocol,
        send: () => clients.send(protocol, name as OperationName, request(this.#material())),
      })),
    }));
    const ofEtcd = Object.entries(WORST_OF_ETCD).map(([name, [effect, request]]): Action => ({
      name: `etcd's ${name}`,
      effect,
      ways: ETCD_PROTOCOLS.map((protocol) => ({
        protocol,
        send: () => clients.sendEtcd(protocol, name as MethodName, request(this.#material())),
      })),
    }));
    const left = [...own, ...ofEtcd].filter(({ effect }) => effects.includes(effect));
    return times(left.length, () => left.splice(this.#dice.below(left.length), 1)).flat();
  }
}

export async function addIndexes({ clients }: Trial, count: number): Promise<void> {
  for (let n = 0; n < count; n++) {
    await clients.require('IndexAdd', {
      name: `tags-${n}`,
      prefix: PREFIX,
      fields: ['each:/tags'],
    });
  }
}

/** Like `putAll`, for many keys. */
export async function putInBatches(
  { clients }: Trial,
  count: number,
  entry: (n: number) => Fields,
): Promise<void> {
  for (let start = 0; start < count; start += BATCH_ENTRIES) {
    const entries = times(Math.min(BATCH_ENTRIES, count - start), (n) => entry(start + n));
    const { results } = await clients.require<{ results: Fields[] }>('BatchPut', { entries });
    expect(results.filter((result) => 'error' in result)).toEqual([]);
  }
}

/** Every put must succeed. */
export async function putAll(
  trial: Trial,
  count: number,
  entry: (n: number) => Fields,
): Promise<void> {
  let next = 0;
  const write = async (): Promise<void> => {
    while (next < count) await trial.clients.require('Put', entry(next++));
  };
  await trial.step(`put ${count} keys`, () => Promise.all(times(WRITERS, write)));
}
