/**
 * The requests that change only the fields that they name, and the fields that each can remove.
 * Protobuf cannot tell 0 or an empty value from an absent field, so such a request lists its
 * removals in `clear`. JSON can tell them apart, and `withEmptyFieldsCleared` translates.
 */
import type { MessageSchema } from './schema.ts';

const RATES = ['requests_per_second', 'bytes_per_second'] as const;
const QUOTA_LIMITS = ['keys', 'bytes'] as const;

export const CLEARABLE_FIELDS = {
  UserSetRequest: ['roles', 'namespace_prefix', 'namespaces', ...RATES, 'watches'],
  LimitSetRequest: RATES,
  QuotaSetRequest: QUOTA_LIMITS,
  FolderQuotaSetRequest: QUOTA_LIMITS,
  SetRetentionRequest: ['age_seconds', 'revisions'],
} as const;

const BY_MESSAGE = new Map<string, readonly string[]>(Object.entries(CLEARABLE_FIELDS));

/**
 * Moves each clearable field that is null, 0 or empty to `clear`. An optional field has its own
 * presence, so 0 is a value there. A required field stays, with its value.
 */
export function withEmptyFieldsCleared(
  schema: MessageSchema,
  given: Record<string, unknown>,
): Record<string, unknown> {
  const clearable = BY_MESSAGE.get(schema.name);
  if (clearable === undefined) return given;
  const { clear = [], ...fields } = given;
  // The decoder refuses a `clear` that is not a list.
  if (!Array.isArray(clear)) return given;
  const empty = schema.fields.filter(({ name, rule, type }) => {
    const value = fields[name];
    if (!clearable.includes(name)) return false;
    if (value === null) return true;
    if (rule === 'list') return Array.isArray(value) && value.length === 0;
    return rule !== 'optional' && value === (type === 'text' ? '' : 0);
  });
  for (const { name, rule } of empty) if (rule !== 'required') delete fields[name];
  return { ...fields, clear: [...(clear as unknown[]), ...empty.map(({ name }) => name)] };
}
