/**
 * Finds inputs of a mutation that are valid but probably mistakes, such as a condition whose
 * variable has no value.
 *
 * GraphQL removes an input member whose variable has no value before a resolver sees it. So this
 * file reads the input from the document's syntax tree. A condition or bound that the document
 * never names gets no warning.
 *
 * Two other mistakes are found too: an addition or comparison without its operand, and JSON that
 * was passed as a string.
 */
import { valueFromASTUntyped } from 'graphql';
import type { PreparedOperation } from './execution/execute.ts';
import type { JsonInput } from './resolvers/json-scalar.ts';

export interface InputWarning {
  readonly code: 'MISSING_VALUE' | 'JSON_AS_STRING';
  readonly message: string;
  /** The field of the mutation, by its alias if it has one. */
  readonly path: readonly string[];
}

type Input = Readonly<Record<string, unknown>>;
type Finding = Omit<InputWarning, 'path'>;

const WARNINGS_MAX = 20;
const UNCHECKED = 'the write does not check this condition';
const UNBOUNDED = 'the delete is not limited by this member';

/** Maps each mutation to the members that restrict its write, and the effect if one has no value. */
const GUARDS: Readonly<Record<string, Readonly<Record<string, string>>>> = {
  transaction: { compare: UNCHECKED },
  schemaSet: { ifVersion: UNCHECKED },
  deleteRange: { prefix: UNBOUNDED, start: UNBOUNDED, end: UNBOUNDED },
  seriesDelete: { from: UNBOUNDED, to: UNBOUNDED },
};
/** The input members that hold lists of writes or comparisons. */
const LIST_MEMBERS = ['operations', 'compare', 'success', 'failure', 'entries'];
/**
 * Detects a value that was passed through `JSON.stringify` by mistake: a JSON string whose content
 * starts like an object, or like a list of objects or strings.
 */
const STRINGIFIED = /^"[[{](?: |\\n)*(?:\\"|\{)/;

export function inputWarnings({
  plan: { root },
  variables,
}: PreparedOperation): readonly InputWarning[] {
  const warnings: InputWarning[] = [];
  if (root.kind !== 'object') return warnings;
  for (const { name, info } of root.fields) {
    const argument = info.fieldNodes[0]?.arguments?.find((each) => each.name.value === 'input');
    const input = (argument && valueFromASTUntyped(argument.value, variables)) ?? {};
    for (const finding of checkInput(info.fieldName, input as Input)) {
      warnings.push({ ...finding, path: [name] });
      if (warnings.length === WARNINGS_MAX) return warnings;
    }
  }
  return warnings;
}

function* checkInput(mutation: string, input: Input): Generator<Finding> {
  for (const [name, effect] of Object.entries(GUARDS[mutation] ?? {})) {
    // If a member's variable has no value, the member is present in `input`, but undefined.
    if (name in input && isMissing(input[name])) yield missingValueWarning(`input.${name}`, effect);
  }
  // For a mutation with a single write, the input itself is that write.
  yield* checkItem(input, 'input');
  for (const name of LIST_MEMBERS) {
    if (isMissing(input[name])) continue;
    // GraphQL accepts a single item in place of a list.
    for (const [at, item] of [input[name]].flat().entries()) {
      yield* checkItem((item ?? {}) as Input, `input.${name}[${at}]`);
    }
  }
}

/** Checks one write or comparison. */
function* checkItem(item: Input, place: string): Generator<Finding> {
  const { conditions, type, by, target, number, text, json, value, patch } = item;
  if ('conditions' in item) {
    const members = Object.entries(conditions ?? {});
    if (members.length === 0)
      yield missingValueWarning(`${place}.conditions`, 'the write is unconditional');
    for (const [name, given] of members) {
      if (isMissing(given)) yield missingValueWarning(`${place}.conditions.${name}`, UNCHECKED);
    }
  }
  if (type === 'ADD' && isMissing(by))
    yield missingValueWarning(`${place}.by`, 'the operation adds 0');
  // An item with a `target` is a comparison, whose operand is in one of these four members.
  if (target !== undefined && [number, text, json, value].every(isMissing)) {
    yield missingValueWarning(place, 'the key is compared with 0 or an empty value');
  }
  if (jsonTextOf(patch).startsWith('"'))
    yield stringifiedJsonWarning(`${place}.patch`, 'replaces the whole value');
  if (STRINGIFIED.test(jsonTextOf(json)))
    yield stringifiedJsonWarning(`${place}.json`, 'is not parsed');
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
  const { jsonText } = (value ?? {}) as Partial<JsonInput>;
  return typeof jsonText === 'string' ? jsonText : '';
}

function missingValueWarning(place: string, effect: string): Finding {
  const message = `${place} has no value, so ${effect}. Give it a value, and declare its variable non-null.`;
  return { code: 'MISSING_VALUE', message };
}

function stringifiedJsonWarning(place: string, effect: string): Finding {
  const message = `${place} is a string, which ${effect}. Pass the object itself, without JSON.stringify.`;
  return { code: 'JSON_AS_STRING', message };
}
