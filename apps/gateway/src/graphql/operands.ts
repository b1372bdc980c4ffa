/**
 * Finds a write or comparison whose operand is valid GraphQL but not what was meant: a missing one,
 * or JSON that was passed as a string.
 */
import type { MessageSchema } from '@kvstore/api';
import type { JsonInput } from './resolvers/json-scalar.ts';

type Input = Readonly<Record<string, unknown>>;
/** The first mistake, if there is one. The path begins with `input`. */
export type Fault = readonly [path: string, text: string] | undefined;

/**
 * Detects a value that was passed through `JSON.stringify` by mistake: a JSON string whose content
 * starts like an object, or like a list of objects or strings.
 */
const STRINGIFIED = /^"[[{](?: |\\n)*(?:\\"|\{)/;
const PASS_OBJECT = 'Pass the object itself, without JSON.stringify';

/** `input` is read from the document, so a member may be a literal or the value of a variable. */
export function operandFault(schema: MessageSchema, input: Input, path: string): Fault {
  const { type, by, json, patch } = input;
  if (schema.name === 'Compare') {
    const { key: _key, target: _target, op: _op, ...operands } = input;
    if (Object.values(operands).every(isMissing))
      return [path, 'has nothing to compare with. Give number, decimal, text, json or value'];
  }
  if (type === 'ADD' && isMissing(by))
    return [`${path}.by`, 'has no value. Give the amount to add'];
  if (jsonTextOf(patch).startsWith('"'))
    return [
      `${path}.patch`,
      `is a string, which would replace the whole value. ${PASS_OBJECT}. To store a string, use put`,
    ];
  if (!isMissing(patch) && !isJsonObject(patch))
    return [
      `${path}.patch`,
      'is not an object, and would replace the whole value. Give the members to change, not the operations of a JSON Patch. To replace the value, use put',
    ];
  if (schema.name !== 'OperationCondition' && STRINGIFIED.test(jsonTextOf(json)))
    return [
      `${path}.json`,
      `is a string that holds JSON. ${PASS_OBJECT}. For JSON text, use text instead of json`,
    ];
  return undefined;
}

/** `value` is a literal, or a variable of the type `JSON`. */
function isJsonObject(value: unknown): boolean {
  const text = jsonTextOf(value);
  return text === '' ? typeof value === 'object' && !Array.isArray(value) : text.startsWith('{');
}

export function isMissing(value: unknown): boolean {
  return value === undefined || value === null;
}

/**
 * The JSON text of a string, or of a variable of the type `JSON`, which arrives as a `JsonInput`.
 * Empty for anything else.
 */
function jsonTextOf(value: unknown): string {
  if (typeof value === 'string') return JSON.stringify(value);
  // An object literal has no prototype, and its members are the user's.
  if (!(value instanceof Object)) return '';
  const { jsonText } = value as Partial<JsonInput>;
  return typeof jsonText === 'string' ? jsonText : '';
}
