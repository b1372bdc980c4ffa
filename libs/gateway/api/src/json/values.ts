/** The valid values of numbers and enums, for JSON and query parameters alike. */
import type { EnumSchema, ScalarKind } from '../schema.ts';

export interface NumberRange {
  readonly min: number;
  readonly max: number;
  /** The range in words, for error messages. */
  readonly shown: string;
}

const MAX = Number.MAX_SAFE_INTEGER;
const RANGES: Partial<Readonly<Record<ScalarKind, NumberRange>>> = {
  uint32: { min: 0, max: 4_294_967_295, shown: 'an integer from 0 to 4294967295' },
  double: { min: -Number.MAX_VALUE, max: Number.MAX_VALUE, shown: 'a finite number' },
  int64: { min: -MAX, max: MAX, shown: 'an integer within ±(2^53-1)' },
};
const UINT64: NumberRange = { min: 0, max: MAX, shown: 'an integer from 0 to 2^53-1' };

export function numberRange(kind: ScalarKind): NumberRange {
  return RANGES[kind] ?? UINT64;
}

/**
 * Returns the enum's own spelling of the name `text`, ignoring case. Returns undefined for an
 * unknown name, and for the name of the value 0, which means "unspecified".
 */
export function enumValue({ numbers }: EnumSchema, text: string): string | undefined {
  const name = text.toUpperCase();
  return (numbers.get(name) ?? 0) === 0 ? undefined : name;
}

export function enumChoices({ names }: EnumSchema): string {
  const choices = [...names].filter(([number]) => number !== 0);
  const shown = choices.map(([, name]) => name.toLowerCase());
  return `${shown.slice(0, -1).join(', ')} or ${shown.at(-1)}`;
}
