/**
 * Comparisons of a transaction. For a missing key all numbers are 0, and a comparison of its value
 * never holds. The target `value` orders bytes, and `decimal` reads the value as a number.
 */
import {
  assertNever,
  type ByteReader,
  type ByteWriter,
  compareBytes,
  DecodeError,
} from '@kvstore/std';
import { readKey } from '../commands/wire-fields.ts';
import { DECIMAL_COMPARE_LEVEL } from '../feature-level.ts';
import { compareDecimals, DECIMAL_BYTES_MAX, decimalOf } from './decimal.ts';

const TARGETS = [
  'version',
  'create-revision',
  'mod-revision',
  'exists',
  'value',
  'lease',
  'decimal',
] as const;
type ValueTarget = 'value' | 'decimal';
type NumberTarget = Exclude<(typeof TARGETS)[number], ValueTarget>;
export const RELATIONS = ['equal', 'not-equal', 'less', 'greater'] as const;
export type Relation = (typeof RELATIONS)[number];

export type Compare = { readonly key: Uint8Array; readonly relation: Relation } & (
  | {
      readonly target: NumberTarget;
      /** 0..2^53-1. For `exists`: 0 or 1. */
      readonly operand: number;
    }
  | { readonly target: ValueTarget; readonly operand: Uint8Array }
);

/** The lowest feature level that can express the comparison. */
export function compareLevel({ target }: Pick<Compare, 'target'>): number {
  if (target === 'decimal') return DECIMAL_COMPARE_LEVEL;
  return target === 'lease' ? 3 : 2;
}

/** The attributes of a key that can be compared. Undefined stands for a missing key. */
export interface ComparedKey {
  readonly modRevision: number;
  readonly createRevision: number;
  readonly version: number;
  readonly lease?: number | undefined;
}

/**
 * How many bytes of the value decide the comparison. It is one more than can match, so that a value
 * that merely starts with the operand, or with a number, is told apart.
 */
export function comparedLength({ target, operand }: Compare): number {
  if (typeof operand === 'number') return 0;
  return (target === 'decimal' ? DECIMAL_BYTES_MAX : operand.length) + 1;
}

/** Decides a comparison without reading the value, if its length is known and enough for that. */
export function holdsByLength(
  { relation, target, operand }: Compare,
  valueLength: number | undefined,
): boolean | undefined {
  if (typeof operand === 'number' || valueLength === undefined) return undefined;
  if (target === 'decimal') return valueLength > DECIMAL_BYTES_MAX ? false : undefined;
  const isOrdering = relation === 'less' || relation === 'greater';
  return isOrdering || valueLength === operand.length ? undefined : relation === 'not-equal';
}

/**
 * `valueOf` is called only to compare the value of an existing key. It may return only the beginning
 * of a long value, but at least `length` bytes.
 */
export function comparisonHolds(
  compare: Compare,
  subject: ComparedKey | undefined,
  valueOf: (length: number) => Uint8Array | undefined,
): boolean {
  const { relation, target, operand } = compare;
  if (typeof operand === 'number')
    return satisfiesRelation(relation, numberOf(target as NumberTarget, subject) - operand);
  const value = subject && valueOf(comparedLength(compare));
  if (value === undefined) return false;
  if (target === 'value') return satisfiesRelation(relation, compareBytes(value, operand));
  const [stored, given] = [decimalOf(value), decimalOf(operand)];
  if (stored === undefined || given === undefined) return false;
  return satisfiesRelation(relation, compareDecimals(stored, given));
}

function numberOf(target: NumberTarget, subject: ComparedKey | undefined): number {
  if (subject === undefined) return 0;
  switch (target) {
    case 'version':
      return subject.version;
    case 'create-revision':
      return subject.createRevision;
    case 'mod-revision':
      return subject.modRevision;
    case 'exists':
      return 1;
    case 'lease':
      return subject.lease ?? 0;
    default:
      return assertNever(target);
  }
}

export function satisfiesRelation(relation: Relation, difference: number): boolean {
  switch (relation) {
    case 'equal':
      return difference === 0;
    case 'not-equal':
      return difference !== 0;
    case 'less':
      return difference < 0;
    case 'greater':
      return difference > 0;
    default:
      return assertNever(relation);
  }
}

export function writeCompare(
  writer: ByteWriter,
  { key, target, relation, operand }: Compare,
): void {
  writer.bytes16(key).u8(TARGETS.indexOf(target)).u8(RELATIONS.indexOf(relation));
  if (typeof operand === 'number') writer.u64(operand);
  else writer.bytes32(operand);
}

/** Throws `DecodeError`. */
export function readCompare(reader: ByteReader, level: number): Compare {
  const key = readKey(reader);
  const target = TARGETS[reader.u8()];
  const relation = RELATIONS[reader.u8()];
  if (target === undefined || relation === undefined || level < compareLevel({ target })) {
    throw new DecodeError('unknown comparison');
  }
  return target === 'value' || target === 'decimal'
    ? { key, relation, target, operand: reader.bytes32() }
    : { key, relation, target, operand: reader.u64() };
}
