/** Lets the callers of a seed work. Phases end by counts and conditions, so a slow machine does the same work. */
import { setTimeout as sleep } from 'node:timers/promises';
import { Dice, eventually } from '@kvstore/testing';
import { type Action, actionsOf, CALM_ACTIONS } from '../actions/catalogue.ts';
import { getKey, putKey } from '../actions/single-keys.ts';
import { bounded } from '../bounded.ts';
import type { WatchQuery } from '../history.ts';
import { SHARED_FOLDER, writes } from '../people.ts';
import { hasFailed } from '../rules/progress.ts';
import { COLORS, indexOf } from '../values.ts';
import type { Caller } from './caller.ts';
import { JobWorkers } from './job-workers.ts';
import { Watcher } from './watcher.ts';

interface Turn {
  readonly caller: Caller;
  readonly action: Action;
  readonly seed: number;
}

const SEED_END = 2 ** 30;
const BEAT_MS = 10;
/** During a long fault the pauses grow, so that the callers leave CPU to the processes that recover. */
const PAUSE_STEP_MS = 250;
const REPEATED_TURNS = 6;
const PROGRESS_MS_MAX = 60_000;

export class Workload {
  readonly jobWorkers: JobWorkers;
  readonly #callers: readonly Caller[];
  readonly #actions: ReadonlyMap<Caller, readonly Action[]>;
  readonly #watchers: readonly Watcher[];
  readonly #dice: Dice;
  readonly #failed: (Turn & { readonly failures: number })[] = [];
  #beat: Promise<void> | undefined;

  constructor(callers: readonly Caller[], dice: Dice) {
    this.jobWorkers = new JobWorkers(callers, 'faulty');
    this.#callers = callers;
    this.#dice = dice;
    const deckOf = (caller: Caller) =>
      dice.shuffled(actionsOf(caller).filter((action) => !CALM_ACTIONS.has(action)));
    this.#actions = new Map(callers.map((caller) => [caller, deckOf(caller)]));
    this.#watchers = callers.flatMap((caller) => {
      caller.beginAction(dice.below(SEED_END));
      const { base } = caller.scene;
      const window = { limit: caller.dice.pick([1, 2, 5]), reverse: caller.dice.oneIn(2) };
      const queries = [
        drawQuery(caller, undefined),
        drawQuery(caller, base),
        {
          ...drawQuery(caller, caller.dice.oneIn(2) ? base : undefined),
          window,
          mayGrow: caller.dice.oneIn(2),
        },
      ];
      return queries.map((query) => new Watcher(caller, query));
    });
  }

  /** Each caller performs half of its actions. */
  workFirstHalf(): Promise<void> {
    return this.#work(
      (actions) => actions.slice(0, actions.length / 2),
      () => false,
    );
  }

  /** Each caller performs the other half and `extra`, and then any actions for as long as `goesOn` says. */
  workSecondHalf(extra: Action, goesOn: () => boolean): Promise<void> {
    return this.#work((actions) => [...actions.slice(actions.length / 2), extra], goesOn);
  }

  async #work(choose: (all: readonly Action[]) => Action[], goesOn: () => boolean): Promise<void> {
    const loops = Array.from(this.#actions, async ([caller, actions]) => {
      const dice = new Dice(this.#dice.below(SEED_END));
      const deck = dice.shuffled(choose(actions));
      let extraTurns = 0;
      while (deck.length > 0 || goesOn()) {
        if (deck.length === 0) await sleep(++extraTurns * PAUSE_STEP_MS);
        await this.#nextBeat();
        const turn = {
          caller,
          action: deck.pop() ?? dice.pick(actions),
          seed: dice.below(SEED_END),
        };
        const failures = await perform(turn);
        if (failures > 0) this.#failed.push({ ...turn, failures });
      }
    });
    await Promise.all(loops);
  }

  /** Resolves when every caller has written and read a key. */
  async untilServed(): Promise<void> {
    const action: Action = async (caller) => {
      await putKey(caller, `${caller.home}old/0`);
      await getKey(caller, `${caller.home}old/0`);
    };
    const waits = this.#callers.map((caller) =>
      eventually(
        () => `${caller.name} is served: ${caller.calls.find(hasFailed)?.detail}`,
        async () => (await perform({ caller, action, seed: 0 })) === 0,
        PROGRESS_MS_MAX,
      ),
    );
    await Promise.all(waits);
  }

  /** Repeats the actions with the most failed calls, one at a time. */
  async repeatFailed(): Promise<void> {
    const worstFirst = this.#failed.toSorted((a, b) => b.failures - a.failures);
    for (const turn of worstFirst.slice(0, REPEATED_TURNS)) await perform(turn);
  }

  /** Makes a last change for each watch, and waits until it has arrived. */
  async untilWatchesAreCurrent(): Promise<void> {
    for (const watcher of this.#watchers.filter(({ isAllowed }) => isAllowed)) {
      const { prefix, color = COLORS[0], window } = watcher.query;
      const writer = this.#callers.find(({ scene, person }) =>
        scene.rights.allows(person, writes(prefix)),
      )!;
      const value = JSON.stringify({ id: writer.nextId(), color });
      // The key sorts before all others in the direction of the watch, so it is in every window.
      const key = `${prefix}${window?.reverse === true ? '~' : '!'}last`;
      const { call } = await putKey(writer, key, { value });
      if (call.code !== 'OK') continue;
      await eventually(
        `the watch of ${watcher.caller.name} is current: ${JSON.stringify(watcher.query)}`,
        () => (watcher.revision ?? 0) >= writer.revision,
        PROGRESS_MS_MAX,
      );
    }
  }

  async stop(): Promise<void> {
    await Promise.all(this.#watchers.map((watcher) => watcher.stop()));
    for (const { wire } of this.#callers) await wire.close();
  }

  /** Callers that wait for the same beat continue in one turn of the event loop, where the client batches calls. */
  #nextBeat(): Promise<void> {
    this.#beat ??= sleep(BEAT_MS).then(() => (this.#beat = undefined));
    return this.#beat;
  }
}

/** Returns the number of calls that have failed for another reason than a quota, which no repair would remove. */
async function perform({ caller, action, seed }: Turn): Promise<number> {
  caller.beginAction(seed);
  await bounded(`${action.name} of ${caller.name}`, action(caller));
  return caller.calls.filter((call) => hasFailed(call) && call.code !== 'QUOTA_EXCEEDED').length;
}

function drawQuery(caller: Caller, fromRevision: number | undefined): WatchQuery {
  const { dice } = caller;
  // Every state of a view is recorded whole, so it gets a small range.
  const isView = caller.client !== undefined && fromRevision === undefined;
  const folder = caller.drawFolder();
  const small = folder === SHARED_FOLDER && dice.oneIn(2) ? 'file/' : 'doc/';
  const prefix = folder + (isView || dice.oneIn(2) ? small : '');
  return {
    prefix,
    color: indexOf(prefix) && dice.oneIn(2) ? dice.pick(COLORS) : undefined,
    previous: dice.oneIn(2),
    fromRevision,
    mayStartOver: dice.oneIn(2),
  };
}
