/** Adds, shows and removes indexes. They are stored definitions, and the state machine builds them. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Draft, Index, RequestOf } from '@kvstore/api';
import { Definitions } from '@kvstore/cluster-client';
import { type Failure, failure } from '@kvstore/contract';
import {
  decodeIndexSpec,
  decodeIndexState,
  encodeIndexSpec,
  fieldText,
  type FoundDefinition,
  INDEX_KIND,
  indexId,
  type IndexSpec,
  invalidIndexSpec,
  parseField,
} from '@kvstore/state-machine';
import { equalBytes } from '@kvstore/std';
import { textOf } from '../../../../service/src/operations/entry.ts';
import { bytesOf, knownNamespace, refuseField } from '../../../../service/src/operations/fields.ts';
import type { Handler, OperationContext } from '../../../../service/src/operations/operation.ts';
import { TimeLeft } from '../../../../service/src/operations/time-left.ts';
import { indexName, noIndex, refusalOfKeys } from './index-lookup.ts';

const BUILD_POLL_MS = 50;

export const add: Handler<'IndexAdd'> = async (request, context) => {
  const [id, spec] = [idOf(request), specOf(request)];
  const body = encodeIndexSpec(spec);
  const { timeoutMs } = context;
  const time = new TimeLeft(timeoutMs);
  const definitions = definitionsOf(context);
  // Why: whether a unique index can be built tells something about the values.
  const refusal = await refusalOfKeys(context, id.namespace, spec);
  if (refusal !== undefined) return refusal;
  const before = await definitions.get(id, timeoutMs);
  if (before !== undefined && 'code' in before) return before;
  if (before !== undefined && phaseOf(before) !== 'failed' && !equalBytes(before.body, body)) {
    return otherSettings(id.name);
  }
  const done = await definitions.set(id, body, before?.version ?? 0, Math.max(time.ms, 1));
  if (done.kind === 'failure' && done.code !== 'CONDITION_FAILED') return done;
  for (;;) {
    const found = await definitions.get(id, timeoutMs);
    if (found === undefined || 'code' in found) return found ?? noIndex(id);
    if (!equalBytes(found.body, body)) return otherSettings(id.name);
    const isLate = time.ms < timeoutMs / 2;
    if (phaseOf(found) !== 'building' || isLate) return { index: await shown(found, context) };
    await sleep(BUILD_POLL_MS);
  }
};

export const get: Handler<'IndexGet'> = async (request, context) => {
  const id = idOf(request);
  const found = await definitionsOf(context).get(id, context.timeoutMs);
  if (found === undefined || 'code' in found) return found ?? noIndex(id);
  return { index: await shown(found, context) };
};

export const list: Handler<'IndexList'> = async (_request, context) => {
  const all = await definitionsOf(context).list(INDEX_KIND, context.timeoutMs);
  if ('code' in all) return all;
  return { indexes: await Promise.all(all.map((found) => shown(found, context))) };
};

export const remove: Handler<'IndexRemove'> = async (request, context) => {
  const done = await definitionsOf(context).delete(idOf(request), undefined, context.timeoutMs);
  return done.kind === 'failure' ? done : { existed: done.existed };
};

function idOf(request: RequestOf<'IndexGet'>) {
  return indexId(knownNamespace(request), indexName(request.name));
}

function specOf({ prefix, fields: texts, unique }: RequestOf<'IndexAdd'>): IndexSpec {
  const fields = texts.map(
    (text) =>
      parseField(text) ??
      refuseField(
        `fields has ${JSON.stringify(text.slice(0, 64))}: write /name, number:/name, boolean:/name or tag:name. Before that, each: indexes the elements of an array, and nocase: ignores case`,
      ),
  );
  const spec = { prefix: bytesOf(prefix), fields, isUnique: unique };
  const invalid = invalidIndexSpec(spec);
  return invalid === undefined ? spec : refuseField(`fields or prefix is invalid: ${invalid}`);
}

function otherSettings(name: string): Failure {
  const detail = `There is an index ${name} with other settings. Remove it first, or choose another name.`;
  return failure('CONDITION_FAILED', detail);
}

function phaseOf({ state }: FoundDefinition) {
  return decodeIndexState(state).phase;
}

async function shown(found: FoundDefinition, context: OperationContext): Promise<Draft<Index>> {
  const { namespace, name } = found.id;
  const spec = decodeIndexSpec(found.body);
  const { phase, rows, leftOut, readyAt, key, otherKey, problem } = decodeIndexState(found.state);
  const index = {
    namespace,
    name,
    prefix: textOf(spec.prefix),
    fields: spec.fields.map(fieldText),
    unique: spec.isUnique,
    state: phase,
    keys: rows,
  };
  if (phase === 'building') return index;
  if (phase === 'ready') {
    const warning = rows === 0 && leftOut ? allLeftOut(index.fields) : undefined;
    return { ...index, ready_revision: readyAt, left_out_keys: leftOut, warning };
  }
  const isHidden = (await refusalOfKeys(context, namespace, spec)) !== undefined;
  const keys = [otherKey, key].filter(({ length }) => length > 0);
  const where = isHidden
    ? 'keys that you may not read'
    : keys.map((each) => JSON.stringify(textOf(each))).join(' and ');
  const hint = problem.includes('has the type array')
    ? ' A field such as each:/labels indexes the elements of an array.'
    : '';
  const detail = `The build failed at ${where}: ${problem}. Correct the value or the fields, then add the index again.${hint}`;
  return { ...index, detail };
}

function allLeftOut(fields: readonly string[]): string {
  return `The index is empty, because no key with its prefix has ${fields.join(' and ')}. Check the spelling: a nested member is /address/city, and the elements of an array are each:/labels or each:/items/*/sku.`;
}

function definitionsOf({ client, principal }: OperationContext): Definitions {
  return new Definitions(client, principal);
}
