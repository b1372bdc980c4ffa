/**
 * Checks the values of a plan against the store's schemas. A schema validates only JSON, so text that
 * it refuses is tried again as a JSON string, as in `import`. Programs read both forms alike.
 */
import { type Entry, type KvClient, KvError, type ReplyOf, type RequestOf } from '@kvstore/client';
import type { Content, FolderPlan } from '@kvstore/client/folders';
import { Limits } from '@kvstore/contract';
import { JSON_TYPE } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { ExitCode } from '../exit-codes.ts';
import { asJsonString, isJsonText } from '../import/key-write.ts';

type Violation = NonNullable<ReplyOf<'SchemaValidate'>['violation']>;
type EncodedEntry = RequestOf<'SchemaValidateBatch'>['entries'][number];

/** A call ends with the value that reaches this size. In base64 and with its keys, it still fits a request. */
const BATCH_VALUE_BYTES = 2 * 1024 * 1024;
const VIOLATIONS_SHOWN_MAX = 10;

/** Text that is stored as a JSON string is no difference. */
export function inStoredForm(wanted: Content, stored: Entry): Content {
  if (stored.contentType !== JSON_TYPE || !stored.hasValue) return wanted;
  const string = jsonStringOf(wanted);
  return string && Buffer.compare(string.bytes, stored.bytes()) === 0 ? string : wanted;
}

/** Returns the plan with each value in a form that its schemas accept. Throws `CommandError`. */
export async function validated<Plan extends FolderPlan>(kv: KvClient, plan: Plan): Promise<Plan> {
  const values = new Map<string, Content>();
  for (const { key, after } of plan.changes) {
    // No schema accepts a large or compressed value. The transaction says so if one applies.
    if (after && after.bytes.length <= Limits.inlineBytesMax && !after.contentEncoding)
      values.set(key, after);
  }
  const violations = await violationsOf(kv, values);
  const strings = new Map<string, Content>();
  for (const [key, value] of values) {
    const string = violations.has(key) && jsonStringOf(value);
    if (string) strings.set(key, string);
  }
  const ofStrings = await violationsOf(kv, strings);
  for (const key of strings.keys()) {
    const violation = ofStrings.get(key);
    if (violation === undefined) violations.delete(key);
    // Of the text `99999`, "must be <= 65535" says more than "must be integer".
    else if (!isJsonText((values.get(key) as Content).bytes)) violations.set(key, violation);
  }
  if (violations.size > 0) throw violationError([...violations.values()]);
  const changes = plan.changes.map((change) => ({
    ...change,
    after: strings.get(change.key) ?? change.after,
  }));
  return { ...plan, changes };
}

function violationError(violations: readonly Violation[]): CommandError {
  const shown = violations
    .slice(0, VIOLATIONS_SHOWN_MAX)
    .map(
      ({ key, prefix = '', detail = '' }) =>
        `${JSON.stringify(key)} does not match the schema of ${JSON.stringify(prefix)}: ${detail}`,
    );
  const more = violations.length - shown.length;
  if (more > 0) shown.push(`and ${more} more`);
  const message = `nothing was changed: ${shown.join('; ')}`;
  return new CommandError(message, ExitCode.usage, 'SCHEMA_VIOLATION');
}

/** Returns the violations by key, in the order of `values`. */
async function violationsOf(
  kv: KvClient,
  values: ReadonlyMap<string, Content>,
): Promise<Map<string, Violation>> {
  const found: Violation[] = [];
  for (const entries of batchesOf(values)) found.push(...(await validateBatch(kv, entries)));
  return new Map(found.map((violation) => [violation.key ?? '', violation]));
}

function* batchesOf(values: ReadonlyMap<string, Content>): Generator<readonly EncodedEntry[]> {
  let batch: EncodedEntry[] = [];
  let batchBytes = 0;
  for (const [key, { bytes }] of values) {
    batch.push({ key, value: Buffer.from(bytes).toString('base64'), encoding: 'base64' });
    batchBytes += bytes.length;
    if (batchBytes < BATCH_VALUE_BYTES) continue;
    yield batch;
    [batch, batchBytes] = [[], 0];
  }
  if (batch.length > 0) yield batch;
}

async function validateBatch(
  kv: KvClient,
  entries: readonly EncodedEntry[],
): Promise<readonly Violation[]> {
  try {
    return (await kv.call('SchemaValidateBatch', { entries })).violations ?? [];
  } catch (error) {
    if (!KvError.is(error, 'ROUTE_NOT_FOUND')) throw error;
  }
  // During an upgrade, a gateway of the previous release validates only one value at a time.
  const violations: Violation[] = [];
  for (const entry of entries) {
    const { violation } = await kv.call('SchemaValidate', entry);
    if (violation !== undefined) violations.push(violation);
  }
  return violations;
}

function jsonStringOf(content: Content): Content | undefined {
  const string = asJsonString({ ...content, value: content.bytes });
  return string && { ...content, bytes: string.value, contentType: string.contentType };
}
