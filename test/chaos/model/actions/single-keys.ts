/** Reads and writes of one key. The items of batches make the same claims. */
import type { ReplyOf, RequestOf } from '@kvstore/client';
import { Limits } from '@kvstore/contract';
import type { Compare, Seen } from '@kvstore/testing';
import type { Caller, Result } from '../callers/caller.ts';
import type { Answer, Call, Expiry, Plan } from '../history.ts';
import { reads, SHARED_FOLDER, writes } from '../people.ts';
import type { State } from '../rules/change-log.ts';
import { bytesOf, COLORS, digestOf, drawSize, JSON_TYPE, seenOf } from '../values.ts';
import { drawFile, drawKey, drawReadLevel, expiryFields, LINEARIZABLE } from './choices.ts';
import { absenceChecks, KEY_EXISTS, needOfPlainPut } from './creation.ts';

interface Condition {
  readonly fields: Pick<RequestOf<'Put'>, 'conditions'>;
  readonly compares: readonly Compare[];
}

interface PutChoices {
  readonly value?: string;
  readonly expiry?: Expiry;
  readonly condition?: Condition;
}

const UNCONDITIONAL: Condition = { fields: {}, compares: [] };
export const COMPARISON_FAILED: Answer = { changed: false, succeeded: false };

export async function getKey(
  caller: Caller,
  key: string,
  level = LINEARIZABLE,
): Promise<ReplyOf<'Get'> | undefined> {
  const result = await caller.send(
    'Get',
    { key, ...level.fields },
    [reads(key)],
    ['KEY_NOT_FOUND'],
  );
  claimGet(caller, key, result, level);
  return result.reply;
}

export function claimGet(
  caller: Caller,
  key: string,
  { call, reply }: Result<ReplyOf<'Get'>>,
  level = LINEARIZABLE,
): void {
  if (reply === undefined && call.code !== 'KEY_NOT_FOUND') return;
  const after = seenOf(reply);
  caller.seen.set(key, after);
  caller.claim(
    { call, keys: [key], plan: () => ({ success: [{ kind: 'get', key }] }) },
    { changed: false, steps: [{ after }], ...level.at(reply?.revision) },
  );
}

/** Claims that all these entries belong to one state. */
export function claimSnapshot(
  caller: Caller,
  call: Call,
  seen: ReadonlyMap<string, Seen>,
  revision?: number,
): void {
  const keys = [...seen.keys()];
  caller.claim(
    { call, keys, plan: () => ({ success: keys.map((key) => ({ kind: 'get', key })) }) },
    { changed: false, revision, steps: Array.from(seen.values(), (after) => ({ after })) },
  );
}

export async function putKey(
  caller: Caller,
  key: string,
  choices: PutChoices = {},
): Promise<Result<ReplyOf<'Put'>>> {
  const { value = caller.drawDocument(key), expiry = {}, condition = UNCONDITIONAL } = choices;
  const request = {
    key,
    value,
    content_type: JSON_TYPE,
    ...expiryFields(expiry),
    ...condition.fields,
  };
  const { conditions } = condition.fields;
  const isPermanent = !request.lease && !request.ttl_seconds && !request.keep_ttl;
  const mayCreate =
    isPermanent && (!conditions || conditions.exists === false || conditions.version === 0);
  const needs = [mayCreate ? needOfPlainPut(caller, key) : writes(key)];
  const checks = conditions ? [] : absenceChecks(caller, needs);
  const answerCodes = [
    'CONDITION_FAILED',
    ...(request.lease ? ['LEASE_NOT_FOUND'] : []),
    ...(checks.length > 0 ? [KEY_EXISTS] : []),
  ];
  const result = await caller.send('Put', request, needs, answerCodes);
  const compares = [...condition.compares, ...checks];
  const plan = { compares, success: [putStep(key, value, expiry)] };
  claimWrite(caller, key, result, () => plan);
  return result;
}

export function putStep(key: string, value: string, expiry: Expiry = {}) {
  return { kind: 'put', key, value: digestOf(value), expiry } as const;
}

/** Claims a write that leaves a value. */
export function claimWrite(
  caller: Caller,
  key: string,
  { call, reply }: Result<ReplyOf<'Put'>>,
  plan: (before: State) => Plan,
): void {
  const claim = {
    call,
    keys: [key],
    plan,
    mayBeBatched: call.name === 'Put' && caller.client !== undefined,
    mayBeMerged: call.name === 'SetTtl' && caller.client !== undefined,
  };
  if (reply === undefined) {
    const hasCompared =
      call.code === 'CONDITION_FAILED' || call.code === 'KEY_NOT_FOUND' || hasFoundKey(call);
    return caller.claim(claim, hasCompared ? COMPARISON_FAILED : undefined);
  }
  const { revision, version, create_revision: createRevision } = reply;
  caller.seen.set(key, { version, modRevision: revision ?? 0 });
  caller.claim(claim, { changed: true, revision, steps: [{ after: { version, createRevision } }] });
}

/** Whether a creation was refused because its key exists. */
export function hasFoundKey({ code, answerCodes }: Call): boolean {
  return code === KEY_EXISTS && answerCodes.includes(code);
}

export async function deleteKey(
  caller: Caller,
  key: string,
  { fields, compares } = UNCONDITIONAL,
): Promise<void> {
  const answerCodes = ['CONDITION_FAILED', 'KEY_NOT_FOUND'];
  const result = await caller.send('Delete', { key, ...fields }, [writes(key)], answerCodes);
  claimDelete(caller, key, result, compares);
}

export function claimDelete(
  caller: Caller,
  key: string,
  { call, reply }: Result<ReplyOf<'Delete'>>,
  compares: readonly Compare[] = [],
): void {
  const plan = (): Plan => ({ compares, success: [{ kind: 'delete', key }] });
  const claim = {
    call,
    keys: [key],
    plan,
    mayBeBatched: call.name === 'Delete' && caller.client !== undefined,
  };
  if (call.code === 'CONDITION_FAILED') return caller.claim(claim, COMPARISON_FAILED);
  if (reply === undefined && call.code !== 'KEY_NOT_FOUND') return caller.claim(claim, undefined);
  const { existed = false, revision } = reply ?? {};
  caller.claim(claim, { changed: existed, revision, steps: [{ existed }] });
}

export async function get(caller: Caller): Promise<void> {
  await getKey(caller, drawKey(caller), drawReadLevel(caller));
}

export async function put(caller: Caller): Promise<void> {
  const expiry = caller.dice.pick<Expiry>([{}, {}, 'keep', { ttlSeconds: 1 }, { ttlSeconds: 600 }]);
  await putKey(caller, drawKey(caller), { expiry });
}

export function remove(caller: Caller): Promise<void> {
  return deleteKey(caller, drawKey(caller));
}

export async function compareAndSwap(caller: Caller): Promise<void> {
  const key = drawKey(caller);
  await getKey(caller, key);
  const condition = drawCondition(caller, key);
  if (caller.dice.oneIn(4)) await deleteKey(caller, key, condition);
  else await putKey(caller, key, { condition });
}

export async function largeValue(caller: Caller): Promise<void> {
  const { dice } = caller;
  // A GraphQL request has at most 4 MiB, and a gRPC message has to fit the memory for requests.
  const isLimited =
    caller.name.endsWith('graphql') ||
    (caller.name.endsWith('grpc') && caller.scene.hasSmallMemory);
  const isHuge = dice.oneIn(12) && !isLimited;
  // A huge value gets its own key, so that not every listing and view has to read it.
  const key = isHuge ? `${SHARED_FOLDER}huge` : drawFile(caller);
  await putKey(caller, key, {
    value: caller.drawDocument(key, drawSize(dice, isHuge ? 'huge' : 'large')),
  });
  await getKey(caller, key);
  if (isHuge) await deleteKey(caller, key);
}

export async function patch(caller: Caller): Promise<void> {
  const key = drawKey(caller);
  const members = { id: caller.nextId(), color: caller.dice.pick(COLORS) };
  const patched = (value = '{}') =>
    JSON.stringify({ ...(JSON.parse(value) as object), ...members });
  const request = { key, patch: JSON.stringify(members) };
  const result = await caller.send(
    'Patch',
    request,
    [writes(key)],
    ['KEY_NOT_FOUND', 'VALUE_TOO_LARGE'],
  );
  claimWrite(caller, key, result, (before) => ({
    compares: [equals(key, 'exists', 1)],
    success: [{ kind: 'put', key, value: patched(before.get(key)?.value), expiry: 'keep' }],
  }));
  if (result.call.code !== 'VALUE_TOO_LARGE') return;
  const mismatch = (state: State) => {
    const { value = '{}' } = state.get(key) ?? {};
    const bytes = Math.max(bytesOf(value), bytesOf(patched(value)));
    return bytes > Limits.inlineBytesMax ? undefined : `the value has only ${bytes} bytes`;
  };
  caller.observe(result.call, { mismatch });
}

export function setTtl(caller: Caller): Promise<void> {
  return expireKey(caller, drawKey(caller), caller.dice.pick([0, 1, 600]));
}

export async function expireKey(caller: Caller, key: string, ttlSeconds: number): Promise<void> {
  const result = await caller.send(
    'SetTtl',
    { key, ttl_seconds: ttlSeconds },
    [writes(key)],
    ['KEY_NOT_FOUND'],
  );
  claimWrite(caller, key, result, (before) => ({
    compares: [equals(key, 'exists', 1)],
    success: [{ kind: 'put', key, value: before.get(key)?.value ?? '', expiry: { ttlSeconds } }],
  }));
}

export function equals(
  key: string,
  target: Exclude<Compare['target'], 'value'>,
  operand: number,
): Compare {
  return { key, target, relation: 'equal', operand };
}

function drawCondition({ dice, seen }: Caller, key: string): Condition {
  const { version = 0, modRevision = 0 } = seen.get(key) ?? {};
  const exists = modRevision > 0;
  const [conditions, compare] = dice.pick([
    [{ exists }, equals(key, 'exists', Number(exists))],
    [{ version }, equals(key, 'version', version)],
    [
      exists ? { mod_revision_in: [modRevision] } : { exists },
      equals(key, 'mod-revision', modRevision),
    ],
  ] as const);
  return { fields: { conditions }, compares: [compare] };
}
