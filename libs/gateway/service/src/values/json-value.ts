/**
 * Reads stored values as JSON for an aggregate or a GraphQL field. JSON that different parsers
 * could interpret differently is rejected.
 */
import { nestingDepthOf, NESTING_MAX, findDuplicateMemberName } from '@kvstore/api';
import type { ValueRecord } from '@kvstore/state-machine';
import { isExactNumber } from '@kvstore/std';
import { refuseField } from '../operations/fields.ts';

export type Unreadable = 'large' | 'compressed' | 'not_json' | 'too_deep' | 'duplicate_member';

/** The segments of a JSON pointer. */
export type Pointer = readonly string[];

type Stored = { readonly [Name in 'chunks' | 'contentEncoding']: ValueRecord[Name] } & {
  readonly value: Uint8Array;
};

/** Bounds the work of a pointer, which GraphQL parses again for each entry of a page. */
const POINTER_CHARACTERS_MAX = 4_096;

/** Stored JSON is UTF-8, as for indexes and schemas. A byte-order mark is skipped. */
const UTF8 = new TextDecoder('utf-8', { fatal: true });

export function readStoredJson(
  record: Stored,
  parse: (text: string) => unknown = JSON.parse,
): { readonly json: unknown } | Unreadable {
  if (record.chunks !== undefined) return 'large';
  if (record.contentEncoding !== undefined) return 'compressed';
  try {
    const text = UTF8.decode(record.value);
    // Check the depth first, because parsing deeply nested JSON is slow. `nestingDepthOf` counts the
    // brackets of any text, so report 'too_deep' only if the text begins like a JSON array or
    // object.
    if (nestingDepthOf(text) > NESTING_MAX) return /^\s*[[{]/.test(text) ? 'too_deep' : 'not_json';
    const json: unknown = parse(text);
    return findDuplicateMemberName(text) === undefined ? { json } : 'duplicate_member';
  } catch {
    return 'not_json';
  }
}

/** Parses a JSON pointer (RFC 6901). Throws `FailureException`. */
export function parseJsonPointer(text: string, field: string): Pointer {
  if (text.length > POINTER_CHARACTERS_MAX) {
    refuseField(field, `has ${text.length} characters: the maximum is ${POINTER_CHARACTERS_MAX}`);
  }
  const [first, ...names] = text.split('/');
  if (first !== '' || /~(?![01])/.test(text)) {
    const given = JSON.stringify(text.slice(0, 64));
    refuseField(field, `is ${given}: write a JSON pointer such as /price, with ~0 for ~ in a name`);
  }
  return names.map((name) => name.replaceAll('~1', '/').replaceAll('~0', '~'));
}

/** Returns undefined if there is no value at `pointer`. */
export function valueAt(json: unknown, pointer: Pointer): unknown {
  let value = json;
  for (const name of pointer) {
    if (typeof value !== 'object' || value === null || !Object.hasOwn(value, name))
      return undefined;
    // Hide properties that exist in JavaScript but not in the JSON: an array's `length`, and the
    // property of the object that wraps an exact (unrounded) number.
    if (isExactNumber(value) || (name === 'length' && Array.isArray(value))) return undefined;
    value = (value as Readonly<Record<string, unknown>>)[name];
  }
  return value;
}
