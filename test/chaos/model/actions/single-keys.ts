/** Reads and writes of one key. The items of batches make the same claims. */
import type { ReplyOf, RequestOf } from '@kvstore/client';
import { Limits } from '@kvstore/contract';
import type { Compare, Seen } from '@kvstore/testing';
import type { Caller, Result } from '../callers/caller.ts';
import type { Answer, Call, Expiry, Plan } from '../history.ts';
import { reads, SHARED_FOLDER, writes } from '../people.ts';
import type { State } from '../rules/change-log.ts';
import { difference } from '../rules/difference.ts';
import { bytesOf, COLORS, digestOf, drawSize, JSON_TYPE, seenOf } from '../values.ts';
import type { Fields } from '../wires/wire.ts';
import {
  drawExpiry,
  drawFile,
  drawKey,
  drawReadLevel,
  expiryFields,
  LINEARIZABLE,
} from './choices.ts';
import { absenceChecks, KEY_EXISTS, needOfPlainPut } from './creation.ts';

interface Condition {
  readonly fields: Pick<RequestOf<'Put'>, 'conditions'>;
  readonly compares: readonly Compare[];
}

export interface PutChoices {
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
  { call, reply, details }: Result<ReplyOf<'Get'>>,
  level = LINEARIZABLE,
): void {
  if (reply === undefined && call.code !== 'KEY_NOT_FOUND') return;
  const after = seenOf(reply);
  caller.seen.set(key, after);
  caller.claim(
    { call, keys: [key], plan: () => ({ success: [{ kind: 'get', key }] }) },
    {
      changed: false,
      steps: [{ after }],
      ...level.at(reply?.revision ?? numberOf(details, 'revision')),
    },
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
  const { fields, needs, answerCodes, plan } = intentOfPut(caller, key, choices);
  const request = { ...fields, ...choices.condition?.fields };
  const result = await caller.send('Put', request, needs, answerCodes);
  claimWrite(caller, key, result, () => plan);
  return result;
}

/** `fields` lacks the condition, which a put and an entry of a batch write differently. */
export function intentOfPut(caller: Caller, key: string, choices: PutChoices) {
  const { value = caller.drawDocument(key), expiry = {}, condition = UNCONDITIONAL } = choices;
  const fields = { key, value, content_type: JSON_TYPE, ...expiryFields(expiry) };
  const { conditions } = condition.fields;
  const isPermanent = !fields.lease && !fields.ttl_seconds && !fields.keep_ttl;
  const mayCreate =
    isPermanent && (!conditions || conditions.exists === false || conditions.version === 0);
  const needs = [mayCreate ? needOfPlainPut(caller, key) : writes(key)];
  const checks = conditions ? [] : absenceChecks(caller, needs);
  const answerCodes = [
    'CONDITION_FAILED',
    ...(fields.lease ? ['LEASE_NOT_FOUND'] : []),
    ...(checks.length > 0 ? [KEY_EXISTS] : []),
  ];
  const compares = [...condition.compares, ...checks];
  return { fields, needs, answerCodes, plan: { compares, success: [putStep(key, value, expiry)] } };
}

export function putStep(key: string, value: string, expiry: Expiry = {}) {
  return { kind: 'put', key, value: digestOf(value), expiry } as const;
}

/** Claims a write that leaves a value. */
export function claimWrite(
  caller: Caller,
  key: string,
  { call, reply, details }: Result<ReplyOf<'Put'>>,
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
    return caller.claim(claim, hasCompared ? failedComparisonOf(key, details) : undefined);
  }
  const { revision, version, create_revision: createRevision } = reply;
  caller.seen.set(key, { version, modRevision: revision ?? 0 });
  caller.claim(claim, { changed: true, revision, steps: [{ after: { version, createRevision } }] });
}

/** The error may name the state in which the comparison has failed. */
function failedComparisonOf(key: string, details: Fields | undefined): Answer {
  const told = {
    version: numberOf(details, 'version'),
    modRevision: numberOf(details, 'mod_revision'),
  };
  return {
    ...COMPARISON_FAILED,
    revision: numberOf(details, 'revision'),
    mismatch: (state) => difference(told, state.get(key) ?? { version: 0, modRevision: 0 }),
  };
}

function numberOf(details: Fields | undefined, name: string): number | undefined {
  return details?.[name] === undefined ? undefined : Number(details[name]);
}

/** Whether a creation was refused because its key exists. */
export function hasFoundKey({ code, answerCodes }: Call): boolean {
  return code === KEY_EXISTS && answerCodes.includes(code);
}

export async function deleteKey(
  caller: Caller,
  key: string,
  { fields, compares } = UNCONDITIONAL,
  more: Pick<RequestOf<'Delete'>, 'strict'> = {},
): Promise<void> {
  const answerCodes = ['CONDITION_FAILED', 'KEY_NOT_FOUND'];
  const request = { key, ...fields, ...more };
  const result = await caller.send('Delete', request, [writes(key)], answerCodes);
  claimDelete(caller, key, result, compares);
}

export function claimDelete(
  caller: Caller,
  key: string,
  { call, reply, details }: Result<ReplyOf<'Delete'>>,
  compares: readonly Compare[] = [],
): void {
  const plan = (): Plan => ({ compares, success: [{ kind: 'delete', key }] });
  const claim = {
    call,
    keys: [key],
    plan,
    mayBeBatched: call.name === 'Delete' && caller.client !== undefined,
  };
  if (call.code === 'CONDITION_FAILED')
    return caller.claim(claim, failedComparisonOf(key, details));
  if (reply === undefined && call.code !== 'KEY_NOT_FOUND') return caller.claim(claim, undefined);
  const { existed = false, revision = numberOf(details, 'revision') } = reply ?? {};
  caller.claim(claim, { changed: existed, revision, steps: [{ existed }] });
}

export async function get(caller: Caller): Promise<void> {
  await getKey(caller, drawKey(caller), drawReadLevel(caller));
}

export async function put(caller: Caller): Promise<void> {
  await putKey(caller, drawKey(caller), { expiry: drawExpiry(caller) });
}

export function remove(caller: Caller): Promise<void> {
  return deleteKey(
    caller,
    drawKey(caller),
    UNCONDITIONAL,
    caller.dice.oneIn(4) ? { strict: true } : {},
  );
}

export async function compareAndSwap(caller: Caller): Promise<void> {
  const key = drawKey(caller);
  await getKey(caller, key);
  const condition = drawCondition(caller, key);
  const put = () => putKey(caller, key, { condition });
  await caller.dice.pick<() => Promise<unknown>>([
    put,
    put,
    put,
    () => deleteKey(caller, key, condition),
    () => patchKey(caller, key, condition),
    () => expireKey(caller, key, 600, condition),
  ])();
}

export async function largeValue(caller: Caller): Promise<void> {
  const { dice } = caller;
  // A GraphQL request has at most 4 MiB, and a gRPC message has to fit the memory for requests.
  const isLimited =
    caller.usesGraphql || (caller.name.endsWith('grpc') && caller.scene.hasSmallMemory);
  const isHuge = dice.oneIn(12) && !isLimited;
  // A huge value gets its own key, so that not every listing and view has to read it.
  const key = isHuge ? `${SHARED_FOLDER}huge` : drawFile(caller);
  await putKey(caller, key, {
    value: caller.drawDocument(key, drawSize(dice, isHuge ? 'huge' : 'large')),
  });
  await getKey(caller, key);
  if (isHuge) await deleteKey(caller, key);
}

export function patch(caller: Caller): Promise<void> {
  return patchKey(caller, drawKey(caller));
}

export async function patchKey(
  caller: Caller,
  key: string,
  { fields, compares } = UNCONDITIONAL,
): Promise<void> {
  const { dice } = caller;
  const note = dice.pick([null, { a: 1 }, { a: null, b: [dice.below(10)] }]);
  const members = { id: caller.nextId(), color: dice.pick(COLORS), note };
  const patched = (value = '{}') => JSON.stringify(merged(JSON.parse(value), members));
  const ttlSeconds = dice.oneIn(4) ? dice.pick([0, 600]) : undefined;
  const request = {
    key,
    patch: JSON.stringify(members),
    ...fields,
    ...(ttlSeconds !== undefined && { ttl_seconds: ttlSeconds }),
  };
  const answerCodes = ['KEY_NOT_FOUND', 'CONDITION_FAILED', 'VALUE_TOO_LARGE'];
  const result = await caller.send('Patch', request, [writes(key)], answerCodes);
  const expiry = ttlSeconds === undefined ? 'keep' : { ttlSeconds };
  claimWrite(caller, key, result, (before) => ({
    compares: [equals(key, 'exists', 1), ...compares],
    success: [{ kind: 'put', key, value: patched(before.get(key)?.value), expiry }],
  }));
  if (result.call.code !== 'VALUE_TOO_LARGE') return;
  const mismatch = (state: State) => {
    const { value = '{}' } = state.get(key) ?? {};
    const bytes = Math.max(bytesOf(value), bytesOf(patched(value)));
    return bytes > Limits.inlineBytesMax ? undefined : `the value has only ${bytes} bytes`;
  };
  caller.observe(result.call, { mismatch });
}

/** A JSON merge patch (RFC 7396). */
function merged(target: unknown, patch: unknown): unknown {
  if (typeof patch !== 'object' || patch === null || Array.isArray(patch)) return patch;
  const members = new Map(Object.entries(target ?? {}));
  for (const [name, value] of Object.entries(patch)) {
    if (value === null) members.delete(name);
    else members.set(name, merged(members.get(name), value));
  }
  return Object.fromEntries(members);
}

export function setTtl(caller: Caller): Promise<void> {
  return expireKey(caller, drawKey(caller), caller.dice.pick([0, 1, 600]));
}

export async function expireKey(
  caller: Caller,
  key: string,
  ttlSeconds: number,
  { fields, compares } = UNCONDITIONAL,
): Promise<void> {
  const result = await caller.send(
    'SetTtl',
    { key, ttl_seconds: ttlSeconds, ...fields },
    [writes(key)],
    ['KEY_NOT_FOUND', 'CONDITION_FAILED'],
  );
  claimWrite(caller, key, result, (before) => ({
    compares: [equals(key, 'exists', 1), ...compares],
    success: [{ kind: 'put', key, value: before.get(key)?.value ?? '', expiry: { ttlSeconds } }],
  }));
}

export function equals(
  key: string,
  target: Exclude<Compare['target'], 'value' | 'decimal'>,
  operand: number,
): Compare {
  return { key, target, relation: 'equal', operand };
}

/** The only condition that an entry of a batch can have. */
export function hasVersion(key: string, version: number): Condition {
  return { fields: { conditions: { version } }, compares: [equals(key, 'version', version)] };
}

export function drawCondition({ dice, seen }: Caller, key: string): Condition {
  const { version = 0, modRevision = 0 } = seen.get(key) ?? {};
  const exists = modRevision > 0;
  const other = Math.max(modRevision - dice.below(2), 1);
  const [conditions, compare] = dice.pick([
    [{ exists }, equals(key, 'exists', Number(exists))],
    [{ version }, equals(key, 'version', version)],
    [
      exists ? { mod_revision_in: [modRevision] } : { exists },
      equals(key, 'mod-revision', modRevision),
    ],
    [
      { mod_revision_not_in: [other] },
      { key, target: 'mod-revision', relation: 'not-equal', operand: other },
    ],
  ] as const);
  return { fields: { conditions }, compares: [compare] };
}
