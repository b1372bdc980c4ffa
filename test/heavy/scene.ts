/**
 * One content under all factors: indexes, a schema, a lease, a sink, a mirror and watchers. The seed decides the
 * order of the operations, the protocol of each write, and how the keys are removed.
 */
import { type Dice, eventually } from '@kvstore/testing';
import { type Content, times } from './contents.ts';
import type { Fields } from './rest-request.ts';
import { report, type Trial } from './trial.ts';
import { WATCH_KINDS, whileWatching } from './watchers.ts';
import { type Action, putEach, Workload } from './workload.ts';
import { type Effect, entryOf } from './worst-requests.ts';

export class Scene {
  readonly #trial: Trial;
  readonly #content: Content;
  readonly #workload: Workload;
  readonly #dice: Dice;

  constructor(trial: Trial, content: Content, dice: Dice) {
    this.#trial = trial;
    this.#content = content;
    this.#workload = new Workload(trial.clients, content);
    this.#dice = dice;
  }

  async fill(): Promise<void> {
    await this.#workload.addFactors();
    await this.#trial.step(`put ${this.#content.keys} keys`, () => this.#workload.fill());
  }

  /** Runs each job or restore to its end. */
  async runJobs(effect: 'job' | 'restore'): Promise<void> {
    for (const { name, ways } of this.#workload.actions(effect)) {
      await this.#workload.untilIdle();
      await this.#trial.step(name, () => ways[0]!.send().finally(() => this.#workload.untilIdle()));
    }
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
    const { lease: _, ...entry } = entryOf(this.#workload.material(), 0);
    await putAll(trial, count, (n) => ({ ...entry, key: this.#content.key(n), ttl_seconds: 1 }));
    await trial.step('expiry', () =>
      eventually('all keys have expired', async () => (await trial.keys()).length === 0),
    );
  }

  /** The actions with these effects, in random order. */
  #actions(...effects: readonly Effect[]): readonly Action[] {
    const left = this.#workload.actions(...effects);
    return times(left.length, () => left.splice(this.#dice.below(left.length), 1)).flat();
  }
}

/** Every put must succeed. */
export function putAll(trial: Trial, count: number, entry: (n: number) => Fields): Promise<void> {
  return trial.step(`put ${count} keys`, () => putEach(trial, count, entry));
}
