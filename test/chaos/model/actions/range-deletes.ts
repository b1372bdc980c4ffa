/** Range deletes. One of more than 1,000 keys takes two steps, each of which is an operation of the history. */
import type { Caller } from '../callers/caller.ts';
import type { Answer, Plan } from '../history.ts';
import { writes } from '../people.ts';
import type { State } from '../rules/change-log.ts';
import type { StoredEntry } from '../rules/change.ts';
import { drawOpenKeyBounds, isWithin, type KeyBounds } from '../selections.ts';
import { putBatch } from './batches.ts';
import { bulkPrefix, drawPrefix, numberedKeys } from './choices.ts';

const STEP_KEYS = 1_000;

export async function deleteRange(caller: Caller): Promise<void> {
  const { dice, scene } = caller;
  if (caller.focus !== undefined) {
    const prefix = drawPrefix(caller);
    return deletePrefix(caller, prefix, dice.oneIn(2) ? drawOpenKeyBounds(dice, prefix) : {});
  }
  const folder = caller.drawFolder();
  if (dice.oneIn(3)) return deletePrefix(caller, `${folder}doc/`);
  const prefix = bulkPrefix(caller, folder);
  if (dice.oneIn(8) && scene.keysMax > STEP_KEYS) {
    const keys = numberedKeys(prefix, STEP_KEYS + dice.pick([0, 1, 50]));
    await putBatch(caller, keys.slice(0, STEP_KEYS / 2));
    await putBatch(caller, keys.slice(STEP_KEYS / 2));
  }
  await deletePrefix(caller, prefix);
}

async function deletePrefix(caller: Caller, prefix: string, bounds: KeyBounds = {}): Promise<void> {
  const { call, reply } = await caller.send('DeleteRange', { prefix, ...bounds }, [writes(prefix)]);
  const within = (entries: StoredEntry[]) => entries.filter(({ key }) => isWithin(key, bounds));
  const first = {
    call,
    plan: (before: State) => deletion(within(unexpired(before, prefix)).slice(0, STEP_KEYS)),
  };
  const second = {
    call,
    plan: (before: State) => deletion(within(leftByFirstStep(before, prefix))),
  };
  const { deleted = 0, revision } = reply ?? {};
  if (reply === undefined) {
    caller.claim(first, undefined);
    caller.claim(second, undefined);
  } else if (deleted < STEP_KEYS) {
    caller.claim(first, deletedKeys(deleted, revision));
  } else {
    caller.claim(first, deletedKeys(STEP_KEYS, undefined));
    caller.claim(second, deletedKeys(deleted - STEP_KEYS, revision));
  }
}

export function deletion(entries: readonly StoredEntry[]): Plan {
  return { success: entries.map(({ key }) => ({ kind: 'delete', key })) };
}

export function deletedKeys(deleted: number, revision: number | undefined): Answer {
  return { changed: deleted > 0, deleted, revision };
}

/** A range delete leaves a key that has expired. The log tells whether it took one that was about to. */
function unexpired(before: State, prefix: string): StoredEntry[] {
  const { log, revision } = before;
  const [latestMs, after] = [log.times.latestAt(revision), log.at(revision + 1)];
  const isLeft = ({ key, expiresAtMs = Infinity }: StoredEntry) =>
    expiresAtMs <= latestMs && after.get(key) !== undefined;
  return before.list(prefix).filter((entry) => !isLeft(entry));
}

/** The second step skips keys that were written after the first one. */
function leftByFirstStep(state: State, prefix: string): StoredEntry[] {
  const [firstStep = 0] =
    [...state.log.byRevision].findLast(
      ([revision, changes]) =>
        revision <= state.revision &&
        changes.length === STEP_KEYS &&
        changes[0]?.key.startsWith(prefix),
    ) ?? [];
  return state.list(prefix).filter(({ modRevision }) => modRevision < firstStep);
}
