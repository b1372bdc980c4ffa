/** Validates without writing: the stored values of a prefix, or values before their write. */
import { LINEARIZABLE } from '@kvstore/cluster-client';
import { type Failure, failure, isFailure, Limits } from '@kvstore/contract';
import {
  checkLiteralPrefix,
  boundPositionBefore,
  bytesOf,
  checkKey,
  checkValue,
  decodeCursor,
  DEFAULT_CONTENT_TYPE,
  encodeCursor,
  type Handler,
  validatedNamespace,
  needsOfGet,
  needsOfQuery,
  needsOfStatus,
  needsOfWrite,
  type OperationContext,
  QueryRun,
  rangePages,
  TimeLeft,
  unbindPosition,
} from '@kvstore/service';
import type { RangeQuery, ValueRecord } from '@kvstore/state-machine';
import { requestedSchemaId, storedVersions, validateSchema } from './schema-admin.ts';
import { SchemaGate } from './schema-gate.ts';
import type { SchemaVersion } from './stored-schema.ts';
import type { Verdict } from './validator.ts';
import { COMPRESSED, TOO_LARGE, type Violation, violationOf } from './violation.ts';

const VIOLATIONS_MAX = 1_000;
/**
 * The share of the request's remaining time in which validations may start. The rest is a reserve,
 * so that the last validation still has its full time limit of one second.
 */
const CHECKING_SHARE = 0.5;

/**
 * Validates stored values against the proposed schema, or the stored one if none is proposed. After
 * `VIOLATIONS_MAX` violations, or when its time is up, the reply ends with a cursor for the next
 * request. Each request reads the latest revision.
 */
export const check: Handler<'SchemaCheck'> = async (request, context) => {
  const { client, timeoutMs } = context;
  const time = new TimeLeft(timeoutMs);
  const id = requestedSchemaId(request);
  const { namespace, name: prefix } = id;
  if (request.schema !== '') checkLiteralPrefix(prefix);
  const cursorScope = ['schema-check', namespace, prefix];
  const from =
    request.cursor === ''
      ? bytesOf('')
      : decodeCursor(request.cursor, cursorScope, (key) => unbindPosition(key, request.schema));
  const query: RangeQuery = {
    kind: 'range',
    namespace,
    prefix: bytesOf(prefix),
    from,
    to: undefined,
    reverse: false,
    give: 'entries',
    delimiter: undefined,
    limit: 1_000,
    bytesMax: Limits.batchBytesMax,
    at: undefined,
    resumeAt: undefined,
  };
  // The caller needs two permissions: to read the cluster's status, and to read the keys of the
  // prefix.
  const denied = await client.refusalOfNeeds(
    [...needsOfStatus(), ...needsOfQuery(query, client.definitionKinds)],
    timeoutMs,
  );
  if (denied !== undefined) return denied;
  const proposed =
    request.schema === ''
      ? undefined
      : await validateSchema({ schema: request.schema }, context, time);
  // A proposed schema has no version yet, so it gets 0. Stored versions are listed newest first.
  const schema = proposed
    ? { ...proposed, version: 0 }
    : ((await storedVersions(id, context))[0] as SchemaVersion);
  const { version } = schema;
  const warnings = proposed?.warnings ?? [];
  const { validator } = await context.featureState.get(SchemaGate).open();
  const endMs = performance.now() + time.ms * CHECKING_SHARE;
  const verdictOf = async ({ chunks, contentEncoding, value }: ValueRecord): Promise<Verdict> => {
    if (chunks !== undefined) return TOO_LARGE;
    if (contentEncoding !== undefined) return COMPRESSED;
    // Use the validator's thread for slow jobs, so that the validation of writes is not delayed.
    // `flow` normally identifies the sender of a write, and is left empty here.
    return validator.validateOnSlowThread({ schema, value, deadlineMs: endMs, flow: '' });
  };
  const violations: Violation[] = [];
  let [checked, revision] = [0, 0];
  for await (const page of rangePages(new QueryRun(client, LINEARIZABLE, time.ms), query)) {
    ({ revision } = page.at);
    const verdicts = await Promise.all(
      page.entries.map(({ record }) => verdictOf(record as ValueRecord)),
    );
    for (const [position, { key }] of page.entries.entries()) {
      const verdict = verdicts[position];
      // A verdict is undefined for a valid value. A failure means that the value was not validated,
      // for example for lack of time. The next request then starts at its key.
      const isUnchecked = isFailure(verdict);
      // Fail if not even the first value was validated, because a cursor would make no progress.
      if (isUnchecked && checked === 0) return verdict;
      if (isUnchecked || violations.length === VIOLATIONS_MAX) {
        return {
          checked,
          violations,
          revision,
          warnings,
          next_cursor: encodeCursor(cursorScope, boundPositionBefore(key, request.schema)),
        };
      }
      checked += 1;
      if (verdict !== undefined) violations.push(violationOf(key, { prefix, version }, verdict));
    }
  }
  return { checked, violations, revision, warnings };
};

export const validate: Handler<'SchemaValidate'> = async (request, context) => {
  const results = await validateEntries(validatedNamespace(request), [request], context);
  return isFailure(results) ? results : { has_schema: results.length > 0, violation: results[0] };
};

export const validateBatch: Handler<'SchemaValidateBatch'> = async (request, context) => {
  const { entries } = request;
  const { transactionOperationsMax: max } = Limits;
  if (entries.length === 0 || entries.length > max)
    return failure(
      'INVALID_ARGUMENT',
      `The batch has ${entries.length} items: it must have 1 to ${max}.`,
    );
  const results = await validateEntries(validatedNamespace(request), entries, context);
  return isFailure(results)
    ? results
    : { violations: results.filter((each) => each !== undefined) };
};

/**
 * Validates values as puts would, but writes nothing. The right to read the keys suffices, and so
 * does the right to write them. Returns a result for each value that a schema covers.
 */
async function validateEntries(
  namespace: string,
  entries: readonly { readonly key: string; readonly value: Uint8Array }[],
  { client, principal, featureState, timeoutMs }: OperationContext,
): Promise<readonly (Violation | undefined)[] | Failure> {
  const time = new TimeLeft(timeoutMs);
  const puts = entries.map(
    ({ key, value }) =>
      ({
        kind: 'put',
        namespace,
        key: bytesOf(key),
        value,
        principal,
        idempotencyKey: undefined,
        conditions: [],
        tags: [],
        ttlMs: undefined,
        contentType: DEFAULT_CONTENT_TYPE,
      }) as const,
  );
  const toRead = puts.flatMap((put) => needsOfGet(put));
  const toWrite = puts.flatMap((put) => needsOfWrite(put, client.definitionKinds));
  const refusal =
    puts.map(({ key, value }) => checkKey(key) ?? checkValue(value)).find(isFailure) ??
    ((await client.refusalOfNeeds(toRead, timeoutMs)) &&
      (await client.refusalOfNeeds(toWrite, timeoutMs)));
  if (refusal !== undefined) return refusal;
  const writes = await featureState.get(SchemaGate).open();
  return writes.validateWithoutWriting({ namespace, principal }, puts, Math.max(time.ms, 1));
}
