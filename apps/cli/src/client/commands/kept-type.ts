/**
 * A `put` that names no content type. Programs decode a value by its type, so a key keeps it:
 * `false`, written as text over a boolean, would be read as a string, which is truthy.
 */
import { isUtf8 } from 'node:buffer';
import { type Entry, type KvClient, KvError, type PutOptions, type Written } from '@kvstore/client';
import { UsageError } from '@kvstore/config';
import { foreignCharsetOf, JSON_TYPE, kindOfType } from '@kvstore/std';
import { isJsonText } from '../import/key-write.ts';
import { validatedJson } from '../values.ts';

type Value = string | Uint8Array;

export interface TypedValue {
  readonly value: Value;
  /** Undefined for the default type of text or bytes. */
  readonly type: string | undefined;
}

/** Matches what is meant as an object or an array, even if it is invalid. */
const STRUCTURE = /^\s*[[{]/;

/** Throws `UsageError` if the value cannot be shown to be of the key's present type. */
export async function withKeptType(kv: KvClient, key: string, value: Value): Promise<TypedValue> {
  const present = await kv.get(key, { omitLarge: true }).catch((error: unknown) => {
    // A standby refuses the write too, and names the remedy for that.
    if (!KvError.is(error, 'PERMISSION_DENIED') && !KvError.is(error, 'NOT_PRIMARY')) throw error;
  });
  if (present === undefined) return { value, type: undefined };
  const type = present.contentType;
  const kind = kindOfType(type);
  if (kind === 'json') return { value: jsonFor(present, value), type };
  // Nothing shows that new bytes are an image of the same format, or text in the same encoding.
  const holdsText =
    (present.hasValue && present.kind === 'text' && /^application\//i.test(type)) ||
    /^text\/|[/+-](yaml|xml|toml)\b/i.test(type);
  const isText = holdsText && foreignCharsetOf(type) === undefined && textOf(value) !== undefined;
  if (kind === 'bytes' || isText) return { value, type };
  throw new UsageError(
    `${key} has the type ${type}. Name the type of the new value with --content-type`,
  );
}

/** A JSON string stays a string, so its new text needs no quotes. */
function jsonFor(present: Entry, value: Value): string {
  const text = textOf(value);
  const holdsString = present.hasValue && present.text().trimStart().startsWith('"');
  if (holdsString && text !== undefined && !/^\s*["[{]/.test(text)) return JSON.stringify(text);
  try {
    return validatedJson(value, 'the value');
  } catch (error) {
    if (!(error instanceof UsageError)) throw error;
    throw new UsageError(
      `${present.key} holds JSON, but ${error.message}. To change the type, name the new one with --content-type`,
    );
  }
}

/** A schema validates only JSON, so text that it refuses is sent again as a JSON string. */
export async function putTyped(
  kv: KvClient,
  key: string,
  { value, type }: TypedValue,
  options: PutOptions,
): Promise<Written> {
  try {
    // Send bytes, because a string with a JSON content type would be encoded as a JSON string.
    return await (type === undefined
      ? kv.put(key, value, options)
      : kv.put(key, Buffer.from(value), { ...options, contentType: type }));
  } catch (error) {
    const isUntyped = options.contentType === undefined && kindOfType(type ?? '') !== 'json';
    const text = isUntyped && KvError.is(error, 'SCHEMA_VIOLATION') ? textOf(value) : undefined;
    if (text === undefined || STRUCTURE.test(text)) throw error;
    if (!isJsonText(Buffer.from(text)))
      return kv.put(key, text, { ...options, contentType: JSON_TYPE });
    // `{"maximum": 9}` limits only numbers, and would let "99" pass.
    if (!(await limitsTypes(kv, key))) throw error;
    return kv.put(key, text, { ...options, contentType: JSON_TYPE }).catch((second: unknown) => {
      // Of `99999`, "must be <= 65535" says more than "must be integer".
      throw KvError.is(second, 'SCHEMA_VIOLATION') ? error : second;
    });
  }
}

/** False also if the caller may not ask. */
function limitsTypes(kv: KvClient, key: string): Promise<boolean> {
  return kv.call('SchemaValidate', { key, value: '[]' }).then(
    ({ violation }) => violation !== undefined,
    () => false,
  );
}

function textOf(value: Value): string | undefined {
  if (typeof value === 'string') return value;
  return isUtf8(value) ? Buffer.from(value).toString() : undefined;
}
