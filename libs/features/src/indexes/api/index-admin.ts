/** Adds, shows and removes indexes. They are stored definitions, and the state machine builds them. */
import { setTimeout as sleep } from 'node:timers/promises';
import type { Draft, Index, RequestOf } from '@kvstore/api';
import { Definitions } from '@kvstore/cluster-client';
import { conditionFailed, type Failure, isFailure } from '@kvstore/contract';
import {
  checkLiteralPrefix,
  afterChange,
  bytesOf,
  type Handler,
  validatedNamespace,
  type OperationContext,
  refuseField,
  decodeKey,
  TimeLeft,
} from '@kvstore/service';
import {
  decodeIndexSpec,
  type DefinitionId,
  encodeIndexSpec,
  type FoundDefinition,
  type IndexField,
  type IndexSpec,
} from '@kvstore/state-machine';
import { equalBytes } from '@kvstore/std';
import { warningsOfDefinition } from '../../feed/api/index.ts';
import {
  fieldText,
  INDEX_KIND,
  indexId,
  whyIndexSpecIsInvalid,
  parseField,
} from '../apply/index-definition.ts';
import { decodeIndexState, type IndexState } from '../apply/index-state.ts';
import { validatedIndexName, indexNotFound, checkIndexKeyAccess } from './index-lookup.ts';

const BUILD_POLL_MS = 50;

/** Adding the same index again changes nothing. An index whose build has failed is replaced. */
export const add: Handler<'IndexAdd'> = async (request, context) => {
  const id = idOf(request);
  const spec = specOf(request);
  const body = encodeIndexSpec(spec);
  const timeLeft = new TimeLeft(context.timeoutMs);
  const definitions = definitionsOf(context);

  // Read access is required, because whether a unique index can be built reveals something about
  // the values.
  const refusal = await checkIndexKeyAccess(context, id.namespace, spec);
  if (refusal !== undefined) return refusal;

  const existing = await definitions.get(id, context.timeoutMs);
  if (isFailure(existing)) return existing;
  const isNameTaken = existing !== undefined && phaseOf(existing) !== 'failed';
  if (isNameTaken && !equalBytes(existing.body, body)) return nameConflict(id.name);

  // Write only if the definition still has the version that was read. Version 0 means that it must
  // not exist.
  const stored = await definitions.set(id, body, existing?.version ?? 0, Math.max(timeLeft.ms, 1));
  // CONDITION_FAILED is not an error yet: a concurrent request may have added the same index.
  // `waitForBuild` fails if its settings differ.
  if (isFailure(stored) && stored.code !== 'CONDITION_FAILED') return stored;

  const building = waitForBuild(id, body, timeLeft, context);
  const definition = await (isFailure(stored)
    ? building
    : afterChange('The index was added', building));
  return isFailure(definition) ? definition : replyWithWarnings(definition, context);
};

export const get: Handler<'IndexGet'> = async (request, context) => {
  const definition = await readIndex(idOf(request), context);
  return isFailure(definition) ? definition : replyWithWarnings(definition, context);
};

export const list: Handler<'IndexList'> = async (_request, context) => {
  const all = await definitionsOf(context).list(INDEX_KIND, context.timeoutMs);
  if (isFailure(all)) return all;
  return {
    indexes: await Promise.all(all.map((definition) => describeIndex(definition, context))),
  };
};

export const remove: Handler<'IndexRemove'> = async (request, context) => {
  const deleted = await definitionsOf(context).delete(idOf(request), undefined, context.timeoutMs);
  return isFailure(deleted) ? deleted : { existed: deleted.existed };
};

/** Waits for at most half of the timeout, so that a long build is reported as `building` and not as an error. */
async function waitForBuild(
  id: DefinitionId,
  body: Uint8Array,
  timeLeft: TimeLeft,
  context: OperationContext,
): Promise<FoundDefinition | Failure> {
  for (;;) {
    const definition = await readIndex(id, context);
    if (isFailure(definition)) return definition;
    if (!equalBytes(definition.body, body)) return nameConflict(id.name);
    if (phaseOf(definition) !== 'building') return definition;
    if (timeLeft.ms < context.timeoutMs / 2 || context.gateway.stopping.aborted) return definition;
    await sleep(BUILD_POLL_MS);
  }
}

async function readIndex(
  id: DefinitionId,
  context: OperationContext,
): Promise<FoundDefinition | Failure> {
  const definition = await definitionsOf(context).get(id, context.timeoutMs);
  return definition ?? indexNotFound(id);
}

async function replyWithWarnings(definition: FoundDefinition, context: OperationContext) {
  const index = await describeIndex(definition, context);
  // Warn of standbys whose feature level is too low to copy this index.
  const warnings = await warningsOfDefinition(context.gateway.client, definition);
  if (index.warning) warnings.push(index.warning);
  return { index: { ...index, warning: warnings.join(' ') || undefined } };
}

function idOf(request: RequestOf<'IndexGet'>): DefinitionId {
  return indexId(validatedNamespace(request), validatedIndexName(request.name));
}

function specOf({ prefix, fields, unique }: RequestOf<'IndexAdd'>): IndexSpec {
  checkLiteralPrefix(prefix);
  const spec = { prefix: bytesOf(prefix), fields: fields.map(fieldOf), isUnique: unique };
  const specProblem = whyIndexSpecIsInvalid(spec);
  return specProblem === undefined
    ? spec
    : refuseField('fields', `or prefix is invalid: ${specProblem}`);
}

function fieldOf(text: string): IndexField {
  const field = parseField(text);
  if (field !== undefined) return field;
  return refuseField(
    'fields',
    `has ${JSON.stringify(text.slice(0, 64))}: expected /name, number:/name, boolean:/name, tag:name or create_revision. Prefix a path with each: to index the elements of an array, or with nocase: to ignore case`,
  );
}

function nameConflict(name: string): Failure {
  const detail = `The index ${name} already exists with other settings. Remove it first, or choose another name.`;
  return conditionFailed('name-taken', detail);
}

function phaseOf({ state }: FoundDefinition) {
  return decodeIndexState(state).phase;
}

async function describeIndex(
  definition: FoundDefinition,
  context: OperationContext,
): Promise<Draft<Index>> {
  const { namespace, name } = definition.id;
  const spec = decodeIndexSpec(definition.body);
  const state = decodeIndexState(definition.state);
  const { phase, rows, leftOut, readyAt } = state;
  const index = {
    namespace,
    name,
    prefix: decodeKey(spec.prefix),
    fields: spec.fields.map(fieldText),
    unique: spec.isUnique,
    state: phase,
    keys: rows,
  };
  if (phase === 'building') return index;
  if (phase === 'ready') {
    const leavesOutAllKeys = rows === 0 && (leftOut ?? 0) > 0;
    const warning = leavesOutAllKeys ? emptyIndexWarning(index.fields) : undefined;
    return { ...index, ready_revision: readyAt, left_out_keys: leftOut, warning };
  }
  // The build has failed. The reason names keys, which not every caller may see.
  const mayReadKeys = (await checkIndexKeyAccess(context, namespace, spec)) === undefined;
  return { ...index, detail: describeFailedBuild(state, mayReadKeys) };
}

/**
 * `key` is the key at which the build failed. If it is a duplicate in a unique index, `otherKey` is
 * the key that it conflicts with. Otherwise `otherKey` is empty.
 */
function describeFailedBuild({ key, otherKey, problem }: IndexState, mayReadKeys: boolean): string {
  const quotedKeys = [otherKey, key]
    .filter(({ length }) => length > 0)
    .map((each) => JSON.stringify(decodeKey(each)));
  const where = mayReadKeys ? quotedKeys.join(' and ') : 'keys that you may not read';
  const hint = problem.includes('has the type array')
    ? ' A field such as each:/labels indexes the elements of an array.'
    : '';
  return `The build failed at ${where}: ${problem}. Correct the value or the fields, then add the index again.${hint}`;
}

function emptyIndexWarning(fields: readonly string[]): string {
  return `The index is empty, because no key with its prefix has ${fields.join(' and ')}. Check the spelling: a nested member is /address/city, and the elements of an array are each:/labels or each:/items/*/sku.`;
}

function definitionsOf({ client, principal }: OperationContext): Definitions {
  return new Definitions(client, principal);
}
