/**
 * Checks whether a constraint has become stricter between two schemas. `writer` holds all
 * constraints of the schema that a value was written under. `reader` is one constraint of the
 * schema that reads the value. Only constraints without subschemas are compared here.
 */
import { isExactNumber } from '@kvstore/std';
import { type Json, type JsonNumber, quoted, truncateText } from '../json.ts';
import { canonical } from '../keywords/equality.ts';
import { isMultiple } from '../keywords/multiple-of.ts';
import { toComparableNumber } from '../large-integers.ts';
import { LOWER_BOUNDS, UPPER_BOUNDS } from '../normalize/normal-form.ts';
import {
  choicesOf,
  type Constraint,
  type Constraints,
  keywordsOfKind,
  requiredOf,
  typesOf,
} from './constraints.ts';

type Size = number | bigint;

/** The kinds of constraints that `describeNarrowing` can compare. */
export const ASSERTIONS = new Set([
  ...LOWER_BOUNDS,
  ...UPPER_BOUNDS,
  'type',
  'enum',
  'required',
  'multipleOf',
  'uniqueItems',
]);

const NUMBER_KINDS = [
  'minimum',
  'exclusiveMinimum',
  'maximum',
  'exclusiveMaximum',
  'multipleOf',
  'format',
];
/** The kinds of constraints that apply to each type. Values of other types always pass them. */
const KINDS_BY_TYPE = new Map([
  ['number', NUMBER_KINDS],
  ['integer', NUMBER_KINDS],
  ['string', ['minLength', 'maxLength', 'pattern', 'format']],
  ['array', ['minItems', 'maxItems', 'uniqueItems', 'items', 'contains', 'unevaluatedItems']],
  [
    'object',
    [
      'minProperties',
      'maxProperties',
      'required',
      'properties',
      'propertyNames',
      'dependentSchemas',
      'unevaluatedProperties',
    ],
  ],
]);
const TYPED_KINDS = new Set([...KINDS_BY_TYPE.values()].flat());

/** Whether a constraint of this kind can refuse a value of any type that `writer` allows. */
export function constraintApplies(kind: string, writer: Constraints): boolean {
  return typesOf(writer).some(
    (type) => !TYPED_KINDS.has(kind) || KINDS_BY_TYPE.get(type)?.includes(kind),
  );
}

/**
 * Describes how `reader` is stricter than `writer`, in a phrase such as 'requires unique items'.
 * Returns undefined if it is not stricter. The caller has already skipped the constraints that are
 * the same in both schemas.
 */
export function describeNarrowing(writer: Constraints, reader: Constraint): string | undefined {
  const { kind, keywords } = reader;
  switch (kind) {
    case 'type': {
      const allowed = typesOf([reader]);
      if (allowed.length === 0) return 'allows no value';
      const lost = typesOf(writer).find((type) => !allowed.includes(type));
      return lost && `does not allow the type "${lost}"`;
    }
    case 'enum': {
      const written = choicesOf(writer)?.map(canonical);
      if (written === undefined) return 'allows only certain values';
      const allowed = new Set(keywords.enum?.map(canonical));
      const lost = written.find((each) => !allowed.has(each));
      return lost && `does not allow ${truncateText(lost)}`;
    }
    case 'required': {
      const required = new Set(requiredOf(writer));
      const added = keywords.required?.find((name) => !required.has(name));
      return added === undefined ? undefined : `requires ${quoted(added)}`;
    }
    case 'uniqueItems':
      return keywords[kind] === true ? 'requires unique items' : undefined;
    case 'multipleOf':
      return impliesMultiple(writer, keywords[kind] as JsonNumber)
        ? undefined
        : 'has a stricter multipleOf';
    default:
      return impliesBound(writer, kind, toComparableNumber(keywords[kind] as JsonNumber))
        ? undefined
        : `has a stricter ${kind}`;
  }
}

export function numbersOf(constraints: Constraints, kind: string): readonly JsonNumber[] {
  return keywordsOfKind(constraints, kind).map((each) => each[kind] as JsonNumber);
}

/**
 * Whether every number that `writer` allows is known to be a multiple of `divisor`.
 */
function impliesMultiple(writer: Constraints, divisor: JsonNumber): boolean {
  // Without the type `number`, the writer's numbers are integers. If 1 is a multiple of `divisor`,
  // so is every integer.
  if (!typesOf(writer).includes('number') && isMultiple(1, divisor)) return true;
  return numbersOf(writer, 'multipleOf').some((each) => isMultiple(each, divisor));
}

/** Whether every value that `writer` allows satisfies the reader's bound. */
function impliesBound(writer: Constraints, kind: string, bound: Size): boolean {
  const isLower = LOWER_BOUNDS.includes(kind);
  const meetsInclusive = (size: Size): boolean => (isLower ? size >= bound : size <= bound);
  const meetsExclusive = (size: Size): boolean => (isLower ? size > bound : size < bound);
  const meetsReaderBound = kind.startsWith('exclusive') ? meetsExclusive : meetsInclusive;
  const boundsOf = (keyword: string) => numbersOf(writer, keyword).map(toComparableNumber);
  // If the writer's values can be listed, as with `enum`, test each of them.
  if (choicesOf(writer)?.every((each) => meetsReaderBound(sizeOf(each)))) return true;
  // Kinds such as `minLength` and `maxItems` bound a length or a count, which always satisfies a
  // lower bound of 0.
  if (!NUMBER_KINDS.includes(kind))
    return (isLower && bound === 0) || boundsOf(kind).some(meetsReaderBound);
  const writerInclusive = boundsOf(isLower ? 'minimum' : 'maximum');
  const writerExclusive = boundsOf(isLower ? 'exclusiveMinimum' : 'exclusiveMaximum');
  const allowsOnlyIntegers = impliesMultiple(writer, 1);
  // With fractions, compare the bounds themselves. An exclusive bound of the writer may equal the
  // reader's bound, because no value reaches it: `> 5` implies both `> 5` and `>= 5`.
  if (!allowsOnlyIntegers)
    return writerInclusive.some(meetsReaderBound) || writerExclusive.some(meetsInclusive);
  // The writer allows only integers, so test the first integer within each of its bounds. For
  // example, that integer is 1 for `> 0`, `>= 0.5` and `>= 1` alike.
  const firstIntegerFrom = (size: Size): bigint => (isLower ? ceil(size) : floor(size));
  const firstIntegerPast = (size: Size): bigint => (isLower ? floor(size) + 1n : ceil(size) - 1n);
  return (
    writerInclusive.some((each) => meetsReaderBound(firstIntegerFrom(each))) ||
    writerExclusive.some((each) => meetsReaderBound(firstIntegerPast(each)))
  );
}

function floor(size: Size): bigint {
  return typeof size === 'bigint' ? size : BigInt(Math.floor(size));
}

function ceil(size: Size): bigint {
  return -floor(-size);
}

/** The quantity that bounds are compared with: a number's value, or else the length or size. */
function sizeOf(value: Json): Size {
  if (typeof value === 'number' || isExactNumber(value)) return toComparableNumber(value);
  return typeof value === 'string' ? Array.from(value).length : Object.keys(value ?? {}).length;
}
