/**
 * The content type of a `put` that names none. Programs decode a value by its type, so a key keeps
 * it: `false`, written as text over a boolean, would be read as a string, which is truthy.
 */
import { isUtf8 } from 'node:buffer';
import { type KvClient, KvError } from '@kvstore/client';
import { UsageError } from '@kvstore/config';
import { validatedJson } from '../values.ts';

export interface TypedValue {
  readonly value: string | Uint8Array;
  /** Undefined for the default type of text or bytes. */
  readonly type: string | undefined;
}

/** Throws `UsageError` if the value cannot be shown to be of the key's present type. */
export async function withKeptType(
  kv: KvClient,
  key: string,
  value: string | Uint8Array,
): Promise<TypedValue> {
  const present = await kv.get(key, { omitLarge: true }).catch((error: unknown) => {
    // A standby refuses the write too, and names the remedy for that.
    if (!KvError.is(error, 'PERMISSION_DENIED') && !KvError.is(error, 'NOT_PRIMARY')) throw error;
  });
  if (present === undefined) return { value, type: undefined };
  const type = present.contentType;
  const [essence = '', charset = 'utf-8'] = type.toLowerCase().split(/\s*;\s*(?:charset=)?/);
  const remedy = 'To change the type, name the new one with --content-type';
  if (/[/+]json$/.test(essence)) {
    try {
      return { value: validatedJson(value, 'the value'), type };
    } catch (error) {
      if (!(error instanceof UsageError)) throw error;
      throw new UsageError(`${key} holds JSON, but ${error.message}. ${remedy}`);
    }
  }
  const isUtf8Type = /^text\/|[/+-](yaml|xml|toml)$/.test(essence) && charset === 'utf-8';
  const isText = typeof value === 'string' || isUtf8(value);
  if (isUtf8Type ? isText : essence === 'application/octet-stream') return { value, type };
  throw new UsageError(
    `${key} has the type ${type}. Name the type of the new value with --content-type`,
  );
}
