/** Many keys at once: in the batches of the API, or in concurrent calls, which the client batches by itself. */
import { Limits } from '@kvstore/contract';
import type { Caller } from '../callers/caller.ts';
import { type Need, reads, writes } from '../people.ts';
import { JSON_TYPE, seenOf } from '../values.ts';
import { COUNTERS, drawKeys, numberedKeys } from './choices.ts';
import { absenceChecks, KEY_EXISTS, needOfPlainPut } from './creation.ts';
import {
  claimDelete,
  claimGet,
  claimSnapshot,
  claimWrite,
  deleteKey,
  getKey,
  putKey,
  putStep,
} from './single-keys.ts';
import { incrementKey } from './transactions.ts';

/** Keeps a full batch below the limits of a request and of an answer. */
const BULK_VALUE_BYTES = [100, 1_024, 3_200];
/** Without the client, each concurrent call takes a connection or a stream. */
const PLAIN_CALLS_MAX = 8;

export async function putBatch(caller: Caller, keys: readonly string[]): Promise<void> {
  const values = drawValues(caller, keys);
  const entries = keys.map((key, i) => ({ key, value: values[i]!, content_type: JSON_TYPE }));
  const needs = keys.map((key) => needOfPlainPut(caller, key));
  const batch = await caller.send('BatchPut', { entries }, needsOfBatch(needs));
  for (const [i, { key, value }] of entries.entries()) {
    const own = needs.slice(i, i + 1);
    const compares = absenceChecks(caller, own);
    const answerCodes = compares.length > 0 ? [KEY_EXISTS] : [];
    const { call, reply } = caller.itemOf(batch, i, { needs: own, answerCodes });
    const plan = { compares, success: [putStep(key, value)] };
    const written = reply && { ...reply, revision: reply.mod_revision ?? 0 };
    claimWrite(caller, key, { call, reply: written }, () => plan);
  }
}

export function batchPut(caller: Caller, isBulk?: boolean): Promise<void> {
  return putBatch(caller, drawKeys(caller, Limits.batchItemsMax, isBulk));
}

export async function batchGet(caller: Caller, isBulk?: boolean): Promise<void> {
  const keys = drawKeys(caller, Limits.batchItemsMax, isBulk);
  const hasField = caller.hasVersion('0.6.0') && !caller.name.endsWith('graphql');
  const snapshot = hasField && caller.dice.oneIn(2);
  const request = { keys, ...(snapshot && { snapshot }) };
  const batch = await caller.send('BatchGet', request, needsOfBatch(keys.map(reads)));
  const items = keys.map((key, i) => ({
    key,
    ...caller.itemOf(batch, i, { needs: [reads(key)], answerCodes: ['KEY_NOT_FOUND'] }),
  }));
  for (const item of items) claimGet(caller, item.key, item);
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
