/**
 * `kv.transact` claims what a transaction of the server does. Each run of its function reads one snapshot, and the last
 * one writes in the state that it has read.
 */
import type { Transaction } from '@kvstore/client';
import type { Seen } from '@kvstore/testing';
import type { Caller } from '../callers/caller.ts';
import type { Step } from '../history.ts';
import { reads, writes } from '../people.ts';
import { seenOf } from '../values.ts';
import { wireEntryOf } from '../wires/client-methods.ts';
import { drawKey } from './choices.ts';
import { claimSnapshot, equals, putStep } from './single-keys.ts';
import { commit } from './transactions.ts';

interface Run {
  readonly seen: Map<string, Seen>;
  readonly steps: Step[];
}

const DOCUMENT_BYTES = 100;
const RIVALS_MAX = 8;

export function transactReads(caller: Caller): Promise<void> {
  return transact(caller, drawDistinctKeys(caller, caller.drawFolder(), 4), []);
}

export function transactWrites(caller: Caller): Promise<void> {
  const folder = caller.drawFolder();
  const readKeys = drawDistinctKeys(caller, folder, 3);
  const writtenKeys = caller.dice.oneIn(2) ? readKeys : drawDistinctKeys(caller, folder, 2);
  return transact(caller, readKeys, writtenKeys);
}

/** Transactions of one client that all change one key, and so take turns. */
export async function contendedTransactions(caller: Caller): Promise<void> {
  const folder = caller.drawFolder();
  const key = drawKey(caller, folder);
  const contend = () => {
    const readKeys = new Set([key, ...drawDistinctKeys(caller, folder, 2)]);
    return transact(caller, [...readKeys], [key]);
  };
  await Promise.all(Array.from({ length: 2 + caller.dice.below(RIVALS_MAX - 1) }, contend));
}

async function transact(
  caller: Caller,
  readKeys: readonly string[],
  writtenKeys: readonly string[],
): Promise<void> {
  // The other keys are read at once: with the snapshot, or at its revision.
  const readsInSeries = caller.dice.pick([0, 1, readKeys.length]);
  const removable = writtenKeys.filter(() => caller.dice.oneIn(3));
  const mayOvertake = readKeys.every((key) =>
    caller.scene.rights.allows(caller.person, writes(key)),
  );
  const isOvertaken =
    mayOvertake && readsInSeries > 0 && readKeys.length > 1 && caller.dice.oneIn(2);
  const runs: Run[] = [];
  const work = async (tx: Transaction) => {
    const { seen, steps }: Run = { seen: new Map(), steps: [] };
    runs.push({ seen, steps });
    const read = async (key: string) => {
      const entry = await tx.get(key);
      seen.set(key, seenOf(entry && wireEntryOf(entry)));
    };
    for (const key of readKeys.slice(0, readsInSeries)) {
      await read(key);
      if (isOvertaken && runs.length === 1 && seen.size === 1) await overtake(caller, readKeys);
    }
    await Promise.all(readKeys.slice(readsInSeries).map(read));
    for (const key of writtenKeys) {
      // The call does not say whether it has changed anything, so only a key that exists is deleted.
      if (removable.includes(key) && seen.get(key)?.modRevision) {
        tx.delete(key);
        steps.push({ kind: 'delete', key });
      } else {
        const value = caller.drawDocument(key, DOCUMENT_BYTES);
        tx.put(key, JSON.parse(value));
        steps.push(putStep(key, value));
        if ((await tx.get(key))?.text() !== value)
          caller.report('once', 'a transaction did not read its own write');
      }
    }
  };
  const intent = {
    name: 'transact',
    request: { readKeys, writtenKeys },
    needs: [...readKeys.map(reads), ...writtenKeys.map(writes)],
    answerCodes: ['CONDITION_FAILED'],
  };
  const { call } = await caller.use(intent, (kv, options) => kv.transact(work, options));
  for (const { seen } of runs) if (seen.size > 0) claimSnapshot(caller, call, seen);
  const last = runs.at(-1);
  if (last === undefined || last.steps.length === 0) return;
  const compares = Array.from(last.seen, ([key, it]) =>
    equals(key, 'mod-revision', it.modRevision),
  );
  caller.claim(
    { call, keys: writtenKeys, plan: () => ({ compares, success: last.steps }) },
    call.code === 'OK' ? { changed: true } : undefined,
  );
}

/** Changes all keys in one revision, so a later read of the present does not fit the first one. */
function overtake(caller: Caller, keys: readonly string[]): Promise<void> {
  const success = keys.map((key, i): Step =>
    i > 0 && caller.dice.oneIn(4)
      ? { kind: 'delete', key }
      : { kind: 'put', key, value: caller.drawDocument(key, DOCUMENT_BYTES) },
  );
  return commit(caller, { success });
}

function drawDistinctKeys(caller: Caller, folder: string, max: number): string[] {
  const length = 1 + caller.dice.below(max);
  return [...new Set(Array.from({ length }, () => drawKey(caller, folder)))];
}
