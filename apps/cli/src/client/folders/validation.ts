/**
 * Checks the values of a plan against the store's schemas. A schema validates only JSON, so text that
 * it refuses is tried again as a JSON string, as in `import`. Programs read both forms alike.
 */
import type { Entry, KvClient } from '@kvstore/client';
import type { Content, FolderChange, FolderPlan } from '@kvstore/client/folders';
import { Limits } from '@kvstore/contract';
import { JSON_TYPE } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { ExitCode } from '../exit-codes.ts';
import { asJsonString, isJsonText } from '../import/key-write.ts';

const PARALLEL_REQUESTS = 16;
const VIOLATIONS_SHOWN_MAX = 10;

/** Text that is stored as a JSON string is no difference. */
export function inStoredForm(wanted: Content, stored: Entry): Content {
  if (stored.contentType !== JSON_TYPE || !stored.hasValue) return wanted;
  const string = jsonStringOf(wanted);
  return string && Buffer.compare(string.bytes, stored.bytes()) === 0 ? string : wanted;
}

/** Returns the plan with each value in a form that its schemas accept. Throws `CommandError`. */
export async function validated<Plan extends FolderPlan>(kv: KvClient, plan: Plan): Promise<Plan> {
  const changes = [...plan.changes];
  const violations: (string | undefined)[] = [];
  const unchecked = plan.changes.entries();
  const work = async (): Promise<void> => {
    for (const [at, change] of unchecked) {
      const result = await acceptedForm(kv, change);
      if (typeof result === 'string') violations[at] = result;
      else changes[at] = result;
    }
  };
  await Promise.all(Array.from({ length: PARALLEL_REQUESTS }, work));
  const found = violations.filter((each) => each !== undefined);
  if (found.length === 0) return { ...plan, changes };
  const more = found.length - VIOLATIONS_SHOWN_MAX;
  const shown =
    found.slice(0, VIOLATIONS_SHOWN_MAX).join('; ') + (more > 0 ? `; and ${more} more` : '');
  throw new CommandError(`nothing was changed: ${shown}`, ExitCode.usage, 'SCHEMA_VIOLATION');
}

/** Returns the violation as text if no form is accepted. */
async function acceptedForm(kv: KvClient, change: FolderChange): Promise<FolderChange | string> {
  const { key, after } = change;
  // No schema accepts a large or compressed value. The transaction says so if one applies.
  if (!after || after.bytes.length > Limits.inlineBytesMax || after.contentEncoding) return change;
  const violation = await violationOf(kv, key, after);
  if (violation === undefined) return change;
  const string = jsonStringOf(after);
  if (string === undefined) return violation;
  const ofString = await violationOf(kv, key, string);
  if (ofString === undefined) return { ...change, after: string };
  // Of the text `99999`, "must be <= 65535" says more than "must be integer".
  return isJsonText(after.bytes) ? violation : ofString;
}

async function violationOf(
  kv: KvClient,
  key: string,
  { bytes }: Content,
): Promise<string | undefined> {
  const value = Buffer.from(bytes).toString('base64');
  const { violation } = await kv.call('SchemaValidate', { key, value, encoding: 'base64' });
  if (violation === undefined) return undefined;
  const { prefix = '', detail = '' } = violation;
  return `${JSON.stringify(key)} does not match the schema of ${JSON.stringify(prefix)}: ${detail}`;
}

function jsonStringOf(content: Content): Content | undefined {
  const string = asJsonString({ ...content, value: content.bytes });
  return string && { ...content, bytes: string.value, contentType: string.contentType };
}
