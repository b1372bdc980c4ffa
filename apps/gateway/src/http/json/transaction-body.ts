/**
 * Converts the shorthand JSON form of a transaction to the declared fields. In that form, the outer
 * `transaction` may be left out, a comparison's `op` may be a symbol such as `<`, and `value` holds
 * the operand of a comparison, whatever its type. Throws `FieldError` for invalid input, such as a
 * field given both inside and outside `transaction`.
 */
import { BodyError, storedJson } from '@kvstore/api';
import { isJsonNumber, refuseOrderByDigits } from '../../compared-operand.ts';

type Fields = Readonly<Record<string, unknown>>;

export const RELATIONS: Fields = { '=': 'equal', '!=': 'not_equal', '<': 'less', '>': 'greater' };
const OPERATOR_CHOICES = `one of ${Object.keys(RELATIONS).join(' ')}`;
const EXACT_DIGITS = 15;
const ITEM_LIST_FIELDS = ['operations', 'compare', 'if_unchanged', 'success', 'failure'];

export function transactionBody(body: unknown): unknown {
  if (!isObject(body)) return body;
  const whole = isObject(body['transaction'])
    ? flattenTransaction(body, body['transaction'])
    : body;
  checkNamespaces(whole);
  const { compare } = whole;
  return Array.isArray(compare) ? { ...whole, compare: compare.map(normalizeComparison) } : whole;
}

function flattenTransaction({ transaction: _, ...others }: Fields, transaction: Fields): Fields {
  const duplicate = Object.keys(transaction).find((name) => Object.hasOwn(others, name));
  if (duplicate === undefined) return { ...others, ...transaction };
  throw new BodyError(`has ${duplicate.slice(0, 64)} both in transaction and at the top level`);
}

/** Rejects a namespace on an individual item, with a clearer message than the generic unknown-field error. */
function checkNamespaces(body: Fields): void {
  for (const name of ITEM_LIST_FIELDS) {
    const items = body[name];
    if (!Array.isArray(items)) continue;
    const index = items.findIndex((item) => isObject(item) && Object.hasOwn(item, 'namespace'));
    if (index === -1) continue;
    throw new BodyError(
      `has a namespace in ${name}[${index}]: a transaction uses a single namespace, which must be set at the same level as ${name}`,
    );
  }
}

/** Replaces a symbol in `op` by its name, and moves a number to the field that is declared for it. */
function normalizeComparison(body: unknown, index: number): unknown {
  if (!isObject(body)) return body;
  const op = body['op'] === undefined ? undefined : parseRelation(body['op'], index);
  const comparison = op === undefined ? body : { ...body, op };
  if (String(body['target']).toLowerCase() !== 'value') return withNumber(comparison);
  const { json, value, encoding } = body;
  const text = json === undefined ? value : storedJson(json);
  if (typeof value === 'number') return withDecimal(comparison, 'value', digitsOf(value, index));
  if (typeof text !== 'string') return comparison;
  if (json !== undefined && isJsonNumber(text)) return withDecimal(comparison, 'json', text);
  if ((op === 'less' || op === 'greater') && encoding !== 'base64')
    refuseOrderByDigits(text, index, 'value with "encoding": "base64"');
  return comparison;
}

/** Moves a numeric or boolean `value` to `number` (a boolean as 0 or 1), unless that is given too. */
function withNumber(comparison: Fields): Fields {
  const { value, ...others } = comparison;
  const isNumber = typeof value === 'number' || typeof value === 'boolean';
  return isNumber && !Object.hasOwn(others, 'number')
    ? { ...others, number: Number(value) }
    : comparison;
}

function withDecimal(comparison: Fields, name: string, decimal: string): Fields {
  const { [name]: _, ...others } = comparison;
  return Object.hasOwn(others, 'decimal') ? comparison : { ...others, decimal };
}

/** The parser rounds the numbers in `value` to doubles, and keeps all digits only in `json`. */
function digitsOf(value: number, index: number): string {
  if (
    Number.isSafeInteger(value) ||
    (Number(value.toPrecision(EXACT_DIGITS)) === value && Math.abs(value) < Number.MAX_SAFE_INTEGER)
  )
    return String(value);
  throw new BodyError(
    `has more than ${EXACT_DIGITS} digits in compare[${index}].value: give that number in json`,
  );
}

function parseRelation(op: unknown, index: number): unknown {
  const text = typeof op === 'string' ? op.toLowerCase() : '';
  if (Object.hasOwn(RELATIONS, text)) return RELATIONS[text];
  if (Object.values(RELATIONS).includes(text)) return text;
  throw new BodyError(`needs compare[${index}].op, ${OPERATOR_CHOICES}`);
}

function isObject(value: unknown): value is Fields {
  return typeof value === 'object' && value !== null && !Array.isArray(value);
}
