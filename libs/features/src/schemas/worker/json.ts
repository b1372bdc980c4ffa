/**
 * JSON helpers for schema validation and its error messages. `readJson` is strict: input that
 * parsers disagree about is refused, so that every reader sees the value that was validated.
 */
import { findDuplicateMemberName } from '@kvstore/api';
import { type ExactNumber, isExactNumber } from '@kvstore/std';
import { withLargeIntegers } from './large-integers.ts';
import type { Mismatch, SchemaSource } from './task.ts';

export type JsonNumber = number | ExactNumber;
export type Json = null | boolean | JsonNumber | string | readonly Json[] | JsonObject;
export type JsonObject = { readonly [name: string]: Json | undefined };

const DEPTH_MAX = 64;
const NAME_SHOWN_MAX = 64;
const POINTER_SHOWN_MAX = 256;
/** This decoder skips a byte-order mark. */
const decoder = new TextDecoder('utf-8', { fatal: true });

/** `what` names the input in error messages. */
export function readJson(bytes: Uint8Array, what: string): { readonly json: Json } | Mismatch {
  const refusal = (why: string): Mismatch => ({ pointer: '', detail: `${what} ${why}` });
  let text: string;
  let json: Json;
  try {
    text = decoder.decode(bytes);
    json = JSON.parse(text) as Json;
  } catch (error) {
    if (!(error instanceof SyntaxError)) return refusal('is not JSON: it is not UTF-8');
    const [, place] = /\((line \d+ column \d+)\)$/.exec(error.message) ?? [];
    return refusal(place === undefined ? 'is not JSON' : `is not JSON: see ${place}`);
  }
  const excess = exceededLimit(json, DEPTH_MAX);
  if (excess !== undefined) return refusal(excess);
  const repeated = findDuplicateMemberName(text);
  if (repeated === undefined) return { json: withLargeIntegers(json, text) };
  return refusal(`has ${quoted(repeated)} twice in one object`);
}

/**
 * Parses a stored schema. Its dialect is the version of the rules by which it is interpreted. Only
 * dialect 3 keeps integers of 2^53 and above exact; earlier dialects round them.
 */
export function parseStoredSchema({ schema, dialect }: SchemaSource): Json {
  const json = JSON.parse(schema) as Json;
  return dialect === 3 ? withLargeIntegers(json, schema) : json;
}

export function isObject(json: Json | undefined): json is JsonObject {
  return typeof json === 'object' && json !== null && !Array.isArray(json) && !isExactNumber(json);
}

/** Appends a member name or array index to a JSON pointer (RFC 6901). */
export function appendToPointer(pointer: string, name: string | number): string {
  return `${pointer}/${String(name).replaceAll('~', '~0').replaceAll('/', '~1')}`;
}

/** Truncates a name, because it may be as long as a value, and an error must fit in a gRPC header. */
export function truncateText(name: string, lengthMax = NAME_SHOWN_MAX): string {
  const short = name.length > lengthMax ? `${name.slice(0, lengthMax)}…` : name;
  // The round trip replaces a lone surrogate, which has no UTF-8 form.
  return Buffer.from(short).toString();
}

export function quoted(name: string): string {
  return JSON.stringify(truncateText(name));
}

export function shortPointer(pointer: string): string {
  return truncateText(pointer, POINTER_SHOWN_MAX);
}

/** Whether an object at any depth has a member whose name passes the test. */
export function hasMember(json: Json | undefined, test: (name: string) => boolean): boolean {
  if (typeof json !== 'object' || json === null) return false;
  return Object.entries(json).some(([name, each]) => test(name) || hasMember(each, test));
}

/**
 * Returns the reason to refuse a value that is nested too deeply, or that has a number which
 * overflowed in parsing.
 */
function exceededLimit(json: Json | undefined, levelsLeft: number): string | undefined {
  if (json === Infinity || json === -Infinity) return 'has a number beyond the range of a double';
  if (typeof json !== 'object' || json === null) return undefined;
  if (levelsLeft === 0) return `has more than ${DEPTH_MAX} levels`;
  for (const each of Object.values(json)) {
    const excess = exceededLimit(each, levelsLeft - 1);
    if (excess !== undefined) return excess;
  }
  return undefined;
}
