/**
 * Sets, shows and deletes schemas. A gateway learns of a change on its next write in that
 * namespace.
 *
 * One definition holds all kept versions of a schema, newest first. Each version has a text, and a
 * compatibility rule, which says how the next text may differ.
 */
import type { Draft, Schema } from '@kvstore/api';
import { Definitions } from '@kvstore/cluster-client';
import {
  conditionFailed,
  failure,
  FailureException,
  isFailure,
  orThrow,
  refuse,
} from '@kvstore/contract';
import {
  checkLiteralPrefix,
  type Handler,
  validatedNamespace,
  type OperationContext,
  refuseField,
  TimeLeft,
} from '@kvstore/service';
import type { DefinitionId, FoundDefinition } from '@kvstore/state-machine';
import { SCHEMA_KIND } from '../apply/schema-digests.ts';
import { type AcceptedSchema, COMPATIBILITIES, type VetTask } from '../worker/task.ts';
import { SchemaGate } from './schema-gate.ts';
import {
  decodeVersions,
  encodeVersions,
  SCHEMA_BYTES_MAX,
  schemaId,
  type SchemaVersion,
} from './stored-schema.ts';

/** The number of schemas is limited because each write is compared with the prefix of every schema. */
const SCHEMAS_PER_NAMESPACE_MAX = 100;
const PREFIX_BYTES_MAX = 255;
/** The longest text of a schema, including white space. */
const SOURCE_LENGTH_MAX = 4 * SCHEMA_BYTES_MAX;
const ATTEMPTS_MAX = 5;
const TOO_LARGE = `The schema is too large: the limit is ${SCHEMA_BYTES_MAX / 1024} KiB without white space.`;
const RULE_NONE_PERSISTS_WARNING =
  'The compatibility rule none also applies to later changes. To skip the comparison for one change only, keep the rule and use force.';

/**
 * Reads the stored versions, checks the new schema against the newest one, and stores it. Only a
 * changed text gets a new version number. A change of the compatibility rule alone replaces the
 * newest version. If neither the text nor the rule has changed, nothing is written.
 *
 * If another request changes the definition between the read and the write, all steps are repeated.
 */
export const set: Handler<'SchemaSet'> = async (request, context) => {
  const timeLeft = new TimeLeft(context.timeoutMs);
  const needs = [{ service: 'cluster', verb: 'write' }] as const;
  const denied = await context.client.refusalOfNeeds(needs, context.timeoutMs);
  if (denied !== undefined) return denied;
  const id = requestedSchemaId(request);
  checkLiteralPrefix(id.name);
  const requestedRule = COMPATIBILITIES.find((each) => each === request.compatibility);
  if (requestedRule === undefined && request.compatibility !== '') {
    refuseField('compatibility', `must be one of ${COMPATIBILITIES.join(', ')}`);
  }
  for (let attempt = 1; ; attempt++) {
    // `open` loads the gateway's schema validation on first use. Here it serves only to list the
    // namespace's schemas.
    const schemaValidation = await context.featureState.get(SchemaGate).open();
    const definitions = await schemaValidation.listSchemas(id.namespace, Math.max(timeLeft.ms, 1));
    if (isFailure(definitions)) return definitions;
    const definition = definitions.find((each) => each.id.name === id.name);
    if (definition === undefined && definitions.length >= SCHEMAS_PER_NAMESPACE_MAX) {
      const detail = `The namespace has ${SCHEMAS_PER_NAMESPACE_MAX} schemas already. Delete one first.`;
      return failure('QUOTA_EXCEEDED', detail);
    }
    const versions = definition === undefined ? [] : decodeVersions(definition);
    const [newest] = versions;
    const version = newest?.version ?? 0;
    if (request.if_version !== undefined && request.if_version !== version) {
      const detail = `A condition does not hold: the schema has version ${version}, not ${request.if_version}.`;
      return conditionFailed('mismatch', detail, { extra: { version } });
    }
    // `compatibility` is the rule to store. The validator applies the rule in `previous`, which
    // `force` sets to 'none' for this change only.
    const compatibility = requestedRule ?? newest?.compatibility ?? 'backward';
    const ruleForThisChange = request.force ? 'none' : compatibility;
    const previous = newest && { ...newest, compatibility: ruleForThisChange };
    const accepted = await validateSchema({ schema: request.schema, previous }, context, timeLeft);
    const { schema, dialect } = accepted;
    const isSameText = schema === newest?.schema;
    const next = {
      version: isSameText ? version : version + 1,
      compatibility,
      schema,
      dialect,
    };
    const warnings = [
      ...warningsOfPrefix(id.name),
      ...accepted.warnings,
      ...warningsOfChange(newest, next),
    ];
    if (schema === newest?.schema && compatibility === newest.compatibility) {
      return { schema: { ...documentOf(id, newest, versions), warnings } };
    }
    const body = encodeVersions([next, ...versions.filter((each) => each.version < next.version)]);
    // This is the definition's own version, not the schema's. 0 means that it must not exist.
    const expectedDefinitionVersion = definition?.version ?? 0;
    const writeResult = await definitionsOf(context).set(
      id,
      body,
      expectedDefinitionVersion,
      Math.max(timeLeft.ms, 1),
    );
    if (!isFailure(writeResult)) {
      return { schema: { ...documentOf(id, next, decodeVersions({ body })), warnings } };
    }
    if (writeResult.code !== 'CONDITION_FAILED') return writeResult;
    if (attempt === ATTEMPTS_MAX) {
      return failure(
        'UNAVAILABLE',
        'Nothing was changed: other requests keep changing this schema.',
      );
    }
  }
};

export const get: Handler<'SchemaGet'> = async (request, context) => {
  const id = requestedSchemaId(request);
  const versions = await storedVersions(id, context);
  // Version 0 asks for the newest version, which comes first.
  const wanted = versions.find(
    ({ version }) => request.version === 0 || version === request.version,
  );
  if (wanted !== undefined) return { schema: documentOf(id, wanted, versions) };
  const kept = versions.map(({ version }) => version).join(', ');
  return failure(
    'KEY_NOT_FOUND',
    `The schema has no version ${request.version}. Available versions: ${kept}.`,
  );
};

export const list: Handler<'SchemaList'> = async (request, context) => {
  const namespace = validatedNamespace(request);
  const definitions = await definitionsOf(context).listIn(
    SCHEMA_KIND,
    namespace,
    context.timeoutMs,
  );
  return isFailure(definitions) ? definitions : { schemas: definitions.map(summaryOf) };
};

export const remove: Handler<'SchemaDelete'> = async (request, context) => {
  const writeResult = await definitionsOf(context).delete(
    requestedSchemaId(request),
    undefined,
    context.timeoutMs,
  );
  return isFailure(writeResult) ? writeResult : { existed: writeResult.existed };
};

/** Throws `FailureException`. */
export function requestedSchemaId(request: {
  readonly namespace: string;
  readonly prefix: string;
}): DefinitionId {
  if (Buffer.byteLength(request.prefix) > PREFIX_BYTES_MAX) {
    refuseField('prefix', `has more than ${PREFIX_BYTES_MAX} bytes, the limit for a schema`);
  }
  return schemaId(validatedNamespace(request), request.prefix);
}

/** Returns at least one version. Throws `FailureException`. */
export async function storedVersions(
  id: DefinitionId,
  context: OperationContext,
): Promise<readonly SchemaVersion[]> {
  const definition = await definitionsOf(context).get(id, context.timeoutMs);
  if (definition === undefined) {
    const detail = `The prefix ${JSON.stringify(id.name)} has no schema in the namespace ${id.namespace}.`;
    throw new FailureException(failure('KEY_NOT_FOUND', detail));
  }
  return decodeVersions(orThrow(definition));
}

/**
 * Checks that the schema compiles and is compatible with the previous one, and returns its stored
 * form. Throws `FailureException`.
 */
export async function validateSchema(
  task: Omit<VetTask, 'kind'>,
  { featureState }: OperationContext,
  timeLeft: TimeLeft,
): Promise<AcceptedSchema> {
  if (task.schema.length > SOURCE_LENGTH_MAX) refuse(TOO_LARGE);
  const { validator } = await featureState.get(SchemaGate).open();
  const result = orThrow(await validator.vetSchema(task, performance.now() + timeLeft.ms));
  if (result.kind === 'accepted') {
    return Buffer.byteLength(result.schema) > SCHEMA_BYTES_MAX ? refuse(TOO_LARGE) : result;
  }
  if (result.kind === 'invalid') refuse(`The schema cannot be used: ${result.why}.`);
  const detail = `The schema breaks the compatibility ${task.previous?.compatibility}: ${result.why}. Check the stored values against it, then set it with force, which skips the comparison once.`;
  throw new FailureException(conditionFailed('incompatible-schema', detail));
}

/** Braces may be a placeholder, which would leave the intended keys unchecked, or a hash tag of Redis. */
function warningsOfPrefix(prefix: string): readonly string[] {
  const pattern = /\{[^{}]*\}/.exec(prefix);
  if (pattern === null) return [];
  const intended = JSON.stringify(prefix.slice(0, pattern.index));
  return [
    `In the prefix ${JSON.stringify(prefix)}, ${pattern[0]} is literal text, not a pattern. To check all keys that begin with ${intended}, use that as the prefix.`,
  ];
}

function warningsOfChange(before: SchemaVersion | undefined, next: SchemaVersion): string[] {
  const hadRule = before !== undefined && before.compatibility !== 'none';
  return hadRule && next.compatibility === 'none' ? [RULE_NONE_PERSISTS_WARNING] : [];
}

function definitionsOf({ client, principal }: OperationContext): Definitions {
  return new Definitions(client, principal);
}

function documentOf(
  { namespace, name: prefix }: DefinitionId,
  { version, compatibility, schema }: SchemaVersion,
  kept: readonly SchemaVersion[],
): Draft<Schema> {
  return {
    namespace,
    prefix,
    version,
    compatibility,
    schema,
    oldest_version: kept.at(-1)?.version,
    warnings: [],
  };
}

/** Omits the text of the schema, because a hundred texts would not fit in a reply. */
function summaryOf(definition: FoundDefinition): Draft<Schema> {
  const versions = decodeVersions(definition);
  return {
    ...documentOf(definition.id, versions[0] as SchemaVersion, versions),
    schema: undefined,
  };
}
