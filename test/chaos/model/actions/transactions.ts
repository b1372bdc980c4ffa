/** Transactions with comparisons, both branches, reads and additions. */
import type { ReplyOf, RequestOf } from '@kvstore/client';
import { Limits } from '@kvstore/contract';
import type { Compare, ToldStep } from '@kvstore/testing';
import type { Caller, Result } from '../callers/caller.ts';
import type { Answer, Plan, Step } from '../history.ts';
import { reads, SHARED_FOLDER, writes } from '../people.ts';
import { digestOf, JSON_TYPE, seenOf } from '../values.ts';
import {
  drawCounter,
  drawExpiry,
  drawKey,
  expiryFields,
  FILES,
  numberedKeys,
  OLD_KEYS,
} from './choices.ts';
import { absenceChecks, KEY_EXISTS, needOfPlainPut } from './creation.ts';
import { COMPARISON_FAILED, equals, hasFoundKey, putKey, putStep } from './single-keys.ts';

type Request = Required<RequestOf<'Transaction'>>;
type Reply = ReplyOf<'Transaction'>;

/** Amounts are large and random, so that a sum tells which additions were made. */
const AMOUNT_MAX = 2 ** 32;
/** Enough for a value file. A transaction has no room for the comparison of a large value. */
const COMPARED_BYTES = 1_100;

export function transaction(caller: Caller): Promise<void> {
  return commitDrawn(caller, ['get', 'get', 'put', 'put', 'delete', 'add']);
}

export function readingTransaction(caller: Caller): Promise<void> {
  return commitDrawn(caller, ['get']);
}

async function commitDrawn(caller: Caller, kinds: readonly Step['kind'][]): Promise<void> {
  const { dice } = caller;
  const usual = caller.drawFolder();
  const drawFolder = () => caller.drawFolderBeside(usual);
  const drawBranch = (): Step[] => {
    const steps = Array.from({ length: 1 + dice.below(4) }, () =>
      drawStep(caller, dice.pick(kinds), drawFolder()),
    );
    // A transaction may write a key only once.
    const firstWrite = (key: string) => steps.find((it) => it.key === key && it.kind !== 'get');
    return steps.filter((step) => step.kind === 'get' || step === firstWrite(step.key));
  };
  const compares = dice.list(2, () => drawCompare(caller, drawKey(caller, drawFolder())));
  const failure = compares.length > 0 && dice.oneIn(2) ? drawBranch() : [];
  await commit(caller, { compares, success: drawBranch(), failure });
}

/** Adds to a counter only on one side of a limit, as a balance or a rate limiter does. */
export function limitedAddition(caller: Caller): Promise<void> {
  if (!caller.hasVersion('0.8.0')) return transaction(caller);
  const { dice } = caller;
  const key = drawCounter(caller);
  const relation = dice.pick(['less', 'greater'] as const);
  return commit(caller, {
    compares: [{ key, target: 'decimal', relation, operand: dice.below(AMOUNT_MAX) * 8 }],
    success: [{ kind: 'add', key, by: dice.below(AMOUNT_MAX) + 1 }],
    failure: [{ kind: 'get', key }],
  });
}

/** Writes a key, and replaces it if it is unchanged: by a comparison of its value, or by a condition of the operation. */
export async function guardedTransaction(caller: Caller): Promise<void> {
  const { dice, seen } = caller;
  const key = drawKey(caller);
  const [first, value] = [
    caller.drawDocument(key, COMPARED_BYTES),
    caller.drawDocument(key, COMPARED_BYTES),
  ];
  await putKey(caller, key, { value: first });
  const operand = dice.oneIn(4) ? value : first;
  const step = { kind: 'put', key, value } as const;
  if (dice.oneIn(3)) {
    const relation = dice.pick(['equal', 'not-equal'] as const);
    const compares = [{ key, target: 'value', relation, operand } as const];
    return commit(caller, { compares, success: [step], failure: [{ kind: 'get', key }] });
  }
  const { version = 0, modRevision = 0 } = seen.get(key) ?? {};
  const exists = !dice.oneIn(4);
  const [condition, compare] = dice.pick([
    [{ if_version_match: version }, equals(key, 'version', version)],
    [{ if_revision_match: modRevision }, equals(key, 'mod-revision', modRevision)],
    [{ if_exists: exists }, equals(key, 'exists', Number(exists))],
    [
      { if_value_match: operand },
      { key, target: 'value', relation: 'equal', operand: digestOf(operand) },
    ],
  ] as const);
  const request = { operations: [{ ...operationOf(step), conditions: [condition] }] };
  const result = await caller.send(
    'Transaction',
    request,
    [reads(key), writes(key)],
    ['CONDITION_FAILED'],
  );
  const plan = { compares: [compare], success: [putStep(key, value)] };
  caller.claim(
    { call: result.call, keys: [key], plan: () => plan },
    result.call.code === 'CONDITION_FAILED' ? COMPARISON_FAILED : answerOf(plan, result),
  );
}

/** Writes more than one command holds, so the store uploads a value first. */
export async function largeTransaction(caller: Caller): Promise<void> {
  const [key = '', other = ''] = caller.dice.shuffled(numberedKeys(`${SHARED_FOLDER}file/`, FILES));
  const bytes = Limits.inlineBytesMax + caller.dice.pick([0, 1]);
  const success: Step[] = [
    { kind: 'put', key, value: caller.drawDocument(key, bytes) },
    {
      kind: 'put',
      key: other,
      value: caller.drawDocument(other, Limits.transactionBytesMax - bytes),
    },
  ];
  await commit(caller, { success });
}

/** Reads more than the outcome of a transaction can carry. */
export async function snapshotRead(caller: Caller): Promise<void> {
  const keys = numberedKeys(`${caller.drawFolder()}old/`, 1 + caller.dice.below(OLD_KEYS));
  await commit(caller, { success: keys.map((key) => ({ kind: 'get', key })) });
}

export async function increment(caller: Caller): Promise<void> {
  await incrementKey(caller, drawCounter(caller));
}

/** Returns the sum, unless the call has failed. */
export async function incrementKey(caller: Caller, key: string): Promise<number | undefined> {
  const by = caller.dice.below(AMOUNT_MAX) + caller.scene.history.nextNumber();
  const step: Step = { kind: 'add', key, by };
  const plan = { success: [step] };
  const result = await caller.send('Transaction', { operations: [operationOf(step)] }, [
    writes(key),
  ]);
  const ofClient = caller.client && { mayBeBatched: true, mergedAmount: by };
  caller.claim(
    { call: result.call, keys: [key], plan: () => plan, ...ofClient },
    answerOf(plan, result),
  );
  return result.reply?.results?.[0]?.number;
}

/** The puts and comparisons of `draft` have whole values. */
export async function commit(caller: Caller, draft: Plan): Promise<void> {
  const { compares = [], success = [], failure = [] } = draft;
  const request = {
    compare: compares.map(compareOf),
    success: success.map(operationOf),
    failure: failure.map(operationOf),
  };
  const needOf = ({ kind, key, expiry }: Step) => {
    if (kind === 'get') return reads(key);
    const mayCreate = kind === 'put' && expiry === undefined && compares.length === 0;
    return mayCreate ? needOfPlainPut(caller, key) : writes(key);
  };
  const needs = [...compares.map(({ key }) => reads(key)), ...[...success, ...failure].map(needOf)];
  const checks = absenceChecks(caller, needs);
  const answerCodes = [
    ...(checks.length > 0 ? [KEY_EXISTS] : []),
    ...(request.success.some(({ lease }) => lease) ? ['LEASE_NOT_FOUND'] : []),
  ];
  const result = await caller.send('Transaction', request, needs, answerCodes);
  const digested = (step: Step) =>
    step.kind === 'put' ? putStep(step.key, step.value, step.expiry) : step;
  const plan = {
    compares: [...compares, ...checks].map((it) =>
      it.target === 'value' ? { ...it, operand: digestOf(it.operand) } : it,
    ),
    success: success.map(digested),
    failure: failure.map(digested),
  };
  caller.claim(
    { call: result.call, keys: needs.map(({ key }) => key), plan: () => plan },
    hasFoundKey(result.call) ? COMPARISON_FAILED : answerOf(plan, result),
  );
}

function answerOf(
  { success = [], failure = [] }: Plan,
  { reply }: Result<Reply>,
): Answer | undefined {
  if (reply === undefined) return undefined;
  const { succeeded = false, revision, results = [] } = reply;
  const branch = succeeded ? success : failure;
  const steps = branch.map(({ kind }, i): ToldStep => {
    const { entry, existed = false, version, number } = results[i] ?? {};
    if (kind === 'get') return { after: seenOf(entry) };
    if (kind === 'delete') return { existed };
    return { after: { version, value: kind === 'add' ? String(number) : undefined } };
  });
  const changed = branch.some(({ kind }, i) => kind !== 'get' && steps[i]?.existed !== false);
  return { changed, revision, succeeded, steps };
}

function drawStep(caller: Caller, kind: Step['kind'], folder: string): Step {
  const { dice } = caller;
  if (kind === 'add')
    return { kind, key: drawCounter(caller, folder), by: dice.below(AMOUNT_MAX) + 1 };
  const key = drawKey(caller, folder);
  if (kind !== 'put') return { kind, key };
  const expiry = dice.oneIn(3) ? drawExpiry(caller) : {};
  const isPermanent = expiry !== 'keep' && expiry.ttlSeconds === undefined;
  return { kind, key, value: caller.drawDocument(key), ...(!isPermanent && { expiry }) };
}

function drawCompare({ dice, seen }: Caller, key: string): Compare {
  const { modRevision = 0, version = 0, createRevision = 0 } = seen.get(key) ?? {};
  const [target, operand] = dice.pick([
    ['mod-revision', modRevision],
    ['mod-revision', modRevision],
    ['version', version],
    ['create-revision', createRevision],
    ['exists', 1],
  ] as const);
  if (target !== 'exists' && dice.oneIn(4))
    return {
      key,
      target,
      operand: operand + dice.below(2),
      relation: dice.pick(['less', 'greater']),
    };
  return { key, target, operand, relation: dice.oneIn(3) ? 'not-equal' : 'equal' };
}

function compareOf({ key, target, relation, operand }: Compare): Request['compare'][number] {
  if (target === 'decimal') return { key, target: 'value', op: relation, decimal: String(operand) };
  const named = { target: target.replace('-', '_'), op: relation.replace('-', '_') };
  return {
    key,
    [target === 'value' ? 'value' : 'number']: operand,
    ...named,
  } as Request['compare'][number];
}

function operationOf({ kind, expiry = {}, ...fields }: Step): Request['success'][number] {
  return {
    type: kind,
    ...fields,
    ...(kind === 'put' && { content_type: JSON_TYPE, ...expiryFields(expiry) }),
  };
}
