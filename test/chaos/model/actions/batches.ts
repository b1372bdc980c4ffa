/** Many keys at once: in the batches of the API, or in concurrent calls, which the client batches by itself. */
import { Limits } from '@kvstore/contract';
import type { Caller } from '../callers/caller.ts';
import { type Need, reads, writes } from '../people.ts';
import { seenOf } from '../values.ts';
import {
  COUNTERS,
  drawExpiry,
  drawKeys,
  drawPresentLevel,
  drawReadLevel,
  LINEARIZABLE,
  numberedKeys,
} from './choices.ts';
import {
  claimDelete,
  claimGet,
  claimSnapshot,
  claimWrite,
  deleteKey,
  getKey,
  hasVersion,
  intentOfPut,
  type PutChoices,
  putKey,
} from './single-keys.ts';
import { incrementKey } from './transactions.ts';

/** Keeps a full batch below the limits of a request and of an answer. */
const BULK_VALUE_BYTES = [100, 1_024, 3_200];
/** Without the client, each concurrent call takes a connection or a stream. */
const PLAIN_CALLS_MAX = 8;

export async function putBatch(
  caller: Caller,
  keys: readonly string[],
  choose: (key: string) => PutChoices = () => ({}),
): Promise<void> {
  const values = drawValues(caller, keys);
  const puts = keys.map((key, i) => {
    const choices = { value: values[i]!, ...choose(key) };
    const { fields, ...intent } = intentOfPut(caller, key, choices);
    const version = choices.condition?.fields.conditions?.version;
    return {
      entry: { ...fields, ...(version !== undefined && { if_version: version }) },
      ...intent,
    };
  });
  const request = { entries: puts.map(({ entry }) => entry) };
  const batch = await caller.send(
    'BatchPut',
    request,
    needsOfBatch(puts.flatMap((it) => it.needs)),
  );
  for (const [i, { entry, plan, ...own }] of puts.entries()) {
    const { call, reply } = caller.itemOf(batch, i, own);
    const written = reply && { ...reply, revision: reply.mod_revision ?? 0 };
    claimWrite(caller, entry.key, { call, reply: written }, () => plan);
  }
}

/** In the dense phase, some entries have an expiry or a condition. */
export function batchPut(caller: Caller, isBulk?: boolean): Promise<void> {
  const { dice, focus, seen } = caller;
  return putBatch(caller, drawKeys(caller, Limits.batchItemsMax, isBulk), (key) => {
    if (focus === undefined || !dice.oneIn(4)) return {};
    if (dice.oneIn(2)) return { expiry: drawExpiry(caller) };
    return { condition: hasVersion(key, seen.get(key)?.version ?? 0) };
  });
}

export async function batchGet(caller: Caller, isBulk?: boolean): Promise<void> {
  const keys = drawKeys(caller, Limits.batchItemsMax, isBulk);
  const hasFields = !caller.usesGraphql;
  const snapshot = hasFields && caller.dice.oneIn(2);
  const level = snapshot ? LINEARIZABLE : (hasFields ? drawReadLevel : drawPresentLevel)(caller);
  const request = { keys, ...level.fields, ...(snapshot && { snapshot }) };
  const batch = await caller.send('BatchGet', request, needsOfBatch(keys.map(reads)));
  const items = keys.map((key, i) => ({
    key,
    ...caller.itemOf(batch, i, { needs: [reads(key)], answerCodes: ['KEY_NOT_FOUND'] }),
  }));
  for (const item of items) claimGet(caller, item.key, item, level);
  const answered = items.filter(({ call }) => call.code === 'OK' || call.code === 'KEY_NOT_FOUND');
  if (!snapshot || answered.length === 0) return;
  const seen = new Map(answered.map(({ key, reply }) => [key, seenOf(reply)]));
  claimSnapshot(caller, batch.call, seen, batch.reply?.revision);
}

export async function batchDelete(caller: Caller, isBulk?: boolean): Promise<void> {
  const keys = drawKeys(caller, Limits.batchItemsMax, isBulk);
  const batch = await caller.send('BatchDelete', { keys }, needsOfBatch(keys.map(writes)));
  for (const [i, key] of keys.entries())
    claimDelete(caller, key, caller.itemOf(batch, i, { needs: [writes(key)], answerCodes: [] }));
}

export async function concurrentReads(caller: Caller, isBulk?: boolean): Promise<void> {
  await Promise.all(drawConcurrentKeys(caller, isBulk).map((key) => getKey(caller, key)));
}

export async function concurrentWrites(caller: Caller, isBulk?: boolean): Promise<void> {
  const { dice } = caller;
  const keys = drawConcurrentKeys(caller, isBulk);
  const values = drawValues(caller, keys);
  const counters = numberedKeys(`${caller.drawFolder()}count/`, dice.below(COUNTERS + 1));
  await Promise.all([
    ...keys.map((key, i) =>
      dice.oneIn(5) ? deleteKey(caller, key) : putKey(caller, key, { value: values[i]! }),
    ),
    ...counters.map((key) => incrementKey(caller, key)),
  ]);
}

/** One need for each folder. */
function needsOfBatch(needs: readonly Need[]): Need[] {
  const byFolder = Map.groupBy(needs, ({ key }) => key.slice(0, key.lastIndexOf('/')));
  return Array.from(byFolder.values(), ([first]) => first as Need);
}

function drawConcurrentKeys(caller: Caller, isBulk?: boolean): string[] {
  return drawKeys(caller, caller.client ? Infinity : PLAIN_CALLS_MAX, isBulk);
}

function drawValues(caller: Caller, keys: readonly string[]): string[] {
  const { dice } = caller;
  const bulkBytes = keys[0]?.includes('/bulk/') ? dice.pick(BULK_VALUE_BYTES) : undefined;
  return keys.map((key) => caller.drawDocument(key, bulkBytes));
}
