/**
 * Stored values as programs get them. Text under a schema is stored as a JSON string, so a JSON
 * string gives its text, as it does in the clients. Any other value is given as it is stored.
 */
import type { Entry } from '@kvstore/client';
import { kindOfType } from '@kvstore/std';
import { decompressedBytes } from '../values.ts';

/** A value after decompression. The `text` of `json` is its source, and that of `json-string` has no quotes. */
type PlainValue =
  | { readonly kind: 'binary'; readonly bytes: Uint8Array }
  | {
      readonly kind: 'text' | 'json' | 'json-string';
      readonly bytes: Uint8Array;
      readonly text: string;
    };

export async function plainValueOf(entry: Entry): Promise<PlainValue> {
  const bytes = await decompressedBytes(entry);
  const text = tryDecodeUtf8(bytes);
  if (text === undefined) return { kind: 'binary', bytes };
  if (kindOfType(entry.contentType) !== 'json') return { kind: 'text', bytes, text };
  // `trim` also removes a byte-order mark.
  const json = text.trim();
  try {
    const value: unknown = JSON.parse(json);
    if (typeof value === 'string') return { kind: 'json-string', bytes, text: value };
    return { kind: 'json', bytes, text: json };
  } catch {
    // Without a schema, the store does not check that a value fits its type.
    return { kind: 'text', bytes, text };
  }
}

/** A JSON string with an unpaired surrogate has no UTF-8 form, and stays JSON. */
export async function bytesForProgram(entry: Entry): Promise<Uint8Array> {
  const value = await plainValueOf(entry);
  const isString = value.kind === 'json-string' && value.text.isWellFormed();
  return isString ? Buffer.from(value.text) : value.bytes;
}

/** Returns undefined if an environment variable cannot hold the value. */
export async function variableValueOf(entry: Entry): Promise<string | undefined> {
  const value = await plainValueOf(entry);
  if (value.kind !== 'json-string') return toVariableText(value.bytes);
  return value.text.isWellFormed() && !value.text.includes('\0') ? value.text : undefined;
}

/** Returns undefined if an environment variable cannot hold the bytes. */
export function toVariableText(bytes: Uint8Array): string | undefined {
  return bytes.includes(0) ? undefined : tryDecodeUtf8(bytes);
}

function tryDecodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}
