/**
 * The phase without faults: all callers act on a few small keys as fast as they can. It gives the rules thousands of
 * answers to check, and races that a run with pauses and large values rarely has.
 */
import { Dice } from '@kvstore/testing';
import { READING_ACTIONS } from '../actions/catalogue.ts';
import { denseActionsOf } from '../actions/dense-actions.ts';
import { type Focus, type Group, keysOf, prefixOf } from '../actions/focus.ts';
import type { WatchQuery } from '../history.ts';
import { INBOX_FOLDER, SHARED_FOLDER } from '../people.ts';
import { hasFailed } from '../rules/progress.ts';
import { drawColorBounds, drawKeyBounds } from '../selections.ts';
import type { Administrator } from '../store/administrator.ts';
import { COLORS, CREATION_INDEX } from '../values.ts';
import { CALM_TIMEOUT_MS } from '../wires/client-wire.ts';
import type { Caller } from './caller.ts';
import { ExpiryWaves } from './expiry-waves.ts';
import { JobWorkers } from './job-workers.ts';
import { Watcher } from './watcher.ts';

const SEED_END = 2 ** 30;
const ROUNDS_MIN = 16;
/** A caller keeps its watches for a round. */
const ACTIONS_PER_ROUND = 25;
const WATCHES_PER_ROUND = 2;
const PROGRESS_MS = 100;

export async function workDensely(
  callers: readonly Caller[],
  admin: Administrator,
  dice: Dice,
): Promise<void> {
  const workers = new JobWorkers(callers, 'calm');
  await workers.start();
  const waves = new ExpiryWaves(callers, admin);
  let areWavesOver = false;
  const expiring = waves.run(dice.below(SEED_END)).finally(() => (areWavesOver = true));
  const loops = callers.map(async (caller) => {
    const own = new Dice(dice.below(SEED_END));
    for (let round = 0; round < ROUNDS_MIN || !areWavesOver; round++)
      await workRound(caller, waves, own);
  });
  // No loop may outlive a failure of another.
  await Promise.allSettled([expiring, ...loops]);
  await Promise.all([expiring, ...loops]);
  await workers.untilDrained();
  await workers.stop();
}

async function workRound(caller: Caller, waves: ExpiryWaves, dice: Dice): Promise<void> {
  const actions = denseActionsOf(caller);
  const reads = actions.filter((action) => READING_ACTIONS.has(action));
  const watchers = Array.from({ length: WATCHES_PER_ROUND }, () => {
    const focus = dice.oneIn(3) ? dice.pick(waves.focuses) : drawFocus(caller, dice);
    return new Watcher(caller, drawQuery(caller, focus, dice));
  });
  try {
    for (let turn = 0; turn < ACTIONS_PER_ROUND; turn++) {
      const { isDue } = waves;
      const focus = isDue ? dice.pick(waves.focuses) : drawFocus(caller, dice);
      // A write removes an expired key at once, and would leave nothing for the reads to hide.
      const action = dice.pick(isDue && !dice.oneIn(4) ? reads : actions);
      caller.beginAction(dice.below(SEED_END), focus);
      await action(caller);
      checkAnswered(caller);
    }
  } finally {
    await Promise.all(watchers.map((watcher) => watcher.stop()));
  }
}

/** Ends the phase if the store no longer answers, because each further action would wait for its timeout. */
function checkAnswered({ calls }: Caller): void {
  const call = calls.find((it) => hasFailed(it) && it.return - it.call > CALM_TIMEOUT_MS / 2);
  if (call !== undefined) throw new Error(`${call.name} got no answer: ${call.detail}`);
}

function drawFocus({ home, scene }: Caller, dice: Dice): Focus {
  const others = [home, INBOX_FOLDER, INBOX_FOLDER, dice.pick(scene.rights.folders)];
  return {
    folder: dice.oneIn(2) ? SHARED_FOLDER : dice.pick(others),
    group: dice.pick<Group>(['hot', 'run']),
  };
}

function drawQuery(caller: Caller, focus: Focus, dice: Dice): WatchQuery {
  const prefix = prefixOf(focus);
  const unindexed = ['key', 'key', 'range', 'one key'] as const;
  const indexed = ['color', 'color', 'colors', 'creation', 'creation'] as const;
  const kind = dice.pick(focus.folder === INBOX_FOLDER ? unindexed : [...unindexed, ...indexed]);
  const window = { limit: dice.pick([1, 2, 5]), reverse: dice.oneIn(2) };
  return {
    prefix,
    ...(kind === 'range' && { part: drawKeyBounds(dice, prefix) }),
    ...(kind === 'one key' && { part: { key: dice.pick(keysOf(focus)) } }),
    color: kind === 'color' ? dice.pick(COLORS) : undefined,
    colors: kind === 'colors' ? drawColorBounds(dice) : undefined,
    isByCreation: kind === 'creation' && prefix.startsWith(CREATION_INDEX.prefix),
    window: kind === 'one key' || dice.oneIn(3) ? undefined : window,
    previous: dice.oneIn(2),
    fromRevision: dice.oneIn(3) ? undefined : caller.drawRecentRevision(dice),
    mayStartOver: dice.oneIn(2),
    mayGrow: dice.oneIn(2),
    isBatched: dice.oneIn(3),
    progressMs: dice.oneIn(2) ? PROGRESS_MS : undefined,
    ...(dice.oneIn(4) && startAtKnownTime(caller)),
  };
}

function startAtKnownTime({ knownTime }: Caller): Partial<WatchQuery> | undefined {
  return (
    knownTime && { time: knownTime.time, fromRevision: knownTime.revision, mayStartOver: false }
  );
}
