/**
 * Refuses a mutation whose input is valid GraphQL but would write more than was meant: a guard or
 * bound without a value, or JSON that was passed as a string.
 *
 * GraphQL removes an input member whose variable is unset before a resolver sees it. So this file
 * reads the input from the document's syntax tree, where such a member is present but undefined.
 *
 * Null means "not given", because some clients send it for every member that is not set. It is
 * refused only if it leaves `conditions` empty, an operation without its operand, or a delete
 * without a lower bound.
 */
import { refuse } from '@kvstore/contract';
import { valueFromASTUntyped } from 'graphql';
import type { PreparedOperation } from './execution/execute.ts';
import type { JsonInput } from './resolvers/json-scalar.ts';

type Input = Readonly<Record<string, unknown>>;
/** The description of the first mistake, if there is one. */
type Slip = string | undefined;

/** The members that restrict a write, in whichever input they occur. */
const GUARDS = [
  'conditions',
  'compare',
  'ifUnchanged',
  'ifVersion',
  'prefix',
  'start',
  'end',
  'from',
  'to',
];
/** A comparison has its operand in one of these members. */
const OPERANDS = ['number', 'text', 'json', 'value'];
const LOWER_BOUNDS = ['prefix', 'start', 'from'];
/** The input members that hold lists of writes or comparisons. */
const LIST_MEMBERS = ['operations', 'compare', 'ifUnchanged', 'success', 'failure', 'entries'];
/**
 * Detects a value that was passed through `JSON.stringify` by mistake: a JSON string whose content
 * starts like an object, or like a list of objects or strings.
 */
const STRINGIFIED = /^"[[{](?: |\\n)*(?:\\"|\{)/;
const PASS_OBJECT = 'Pass the object itself, without JSON.stringify.';

/** Throws `FailureException` for the first slip in any field, so that no field of the document runs. */
export function refuseSlips({ plan: { root }, variables }: PreparedOperation): void {
  if (root.kind !== 'object') return;
  for (const { name, info } of root.fields) {
    const argument = info.fieldNodes[0]?.arguments?.find((each) => each.name.value === 'input');
    const input = (argument && valueFromASTUntyped(argument.value, variables)) ?? {};
    const slip = slipOfMutation(info.fieldName, input as Input);
    if (slip !== undefined) refuse(`Nothing was written. In ${name}, ${slip}`);
  }
}

function slipOfMutation(mutation: string, input: Input): Slip {
  const isRange = mutation === 'deleteRange' || mutation === 'seriesDelete';
  // For a mutation with a single write, the input itself is that write.
  return (
    slipOfItem(input, 'input') ?? (isRange ? slipOfRange(input) : undefined) ?? slipOfLists(input)
  );
}

function slipOfLists(input: Input): Slip {
  for (const name of LIST_MEMBERS) {
    if (isMissing(input[name])) continue;
    // GraphQL accepts a single item in place of a list.
    for (const [at, item] of [input[name]].flat().entries()) {
      const slip = slipOfItem((item ?? {}) as Input, `input.${name}[${at}]`);
      if (slip !== undefined) return slip;
    }
  }
  return undefined;
}

function slipOfRange(input: Input): Slip {
  for (const name of ['prefix', 'start', 'end']) {
    if (input[name] === '')
      return `input.${name} is empty, so it would not limit the delete. Give it a value, or leave it out.`;
  }
  const named = LOWER_BOUNDS.find((name) => name in input);
  if (named !== undefined && LOWER_BOUNDS.every((name) => isMissing(input[name])))
    return `input.${named} is null, so the delete has no lower bound. Give it a value, or leave it out.`;
  return undefined;
}

/** Checks one write or comparison. */
function slipOfItem(item: Input, place: string): Slip {
  const { conditions, target } = item;
  return (
    unsetVariable(item, GUARDS, place) ??
    (isMissing(conditions)
      ? undefined
      : slipOfConditions(conditions as Input, `${place}.conditions`)) ??
    (target === undefined ? undefined : slipOfComparison(item, place)) ??
    slipOfValue(item, place)
  );
}

function slipOfComparison(item: Input, place: string): Slip {
  const unset = unsetVariable(item, ['op', ...OPERANDS], place);
  if (unset !== undefined || OPERANDS.some((name) => !isMissing(item[name]))) return unset;
  return `${place} has nothing to compare with. Give number, text, json or value.`;
}

function slipOfValue({ type, by, json, patch }: Input, place: string): Slip {
  if (type === 'ADD' && isMissing(by)) return `${place}.by has no value. Give the amount to add.`;
  if (jsonTextOf(patch).startsWith('"'))
    return `${place}.patch is a string, which would replace the whole value. ${PASS_OBJECT} To store a string, use put.`;
  if (!isMissing(patch) && !isJsonObject(patch))
    return `${place}.patch is not an object, and would replace the whole value. Give the members to change, not the operations of a JSON Patch. To replace the value, use put.`;
  if (STRINGIFIED.test(jsonTextOf(json)))
    return `${place}.json is a string that holds JSON. ${PASS_OBJECT} For JSON text, use text instead of json.`;
  return undefined;
}

function slipOfConditions(conditions: Input, place: string): Slip {
  const unset = unsetVariable(conditions, Object.keys(conditions), place);
  if (unset !== undefined || !Object.values(conditions).every(isMissing)) return unset;
  return `${place} is an empty condition. Give a member a value, or leave conditions out for an unconditional write.`;
}

function unsetVariable(input: Input, names: readonly string[], place: string): Slip {
  const name = names.find((each) => each in input && input[each] === undefined);
  return name && `the variable of ${place}.${name} is not set. Set it, or leave ${name} out.`;
}

/** `value` is a literal, or a variable of the type `JSON`. */
function isJsonObject(value: unknown): boolean {
  const text = jsonTextOf(value);
  return text === '' ? typeof value === 'object' && !Array.isArray(value) : text.startsWith('{');
}

function isMissing(value: unknown): boolean {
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
