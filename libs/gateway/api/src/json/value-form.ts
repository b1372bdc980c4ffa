/**
 * Inlines a stored JSON value into a response, as the member `json`, in place of `value` and
 * `encoding`.
 *
 * Invariant: only a value that is one valid JSON text is inlined, so no value can change the
 * document around it. The value is copied and not parsed, so numbers keep their digits. An inlined
 * value is never longer than the same value written as an escaped JSON string.
 */
import { isUtf8 } from 'node:buffer';
import { kindOfType } from '@kvstore/std';
import { textOfBytes } from './encoding.ts';
import { checkJsonSyntax } from './json-syntax.ts';
import { nestingDepthOf, NESTING_MAX } from './parse-json.ts';

/** How an answer shows a value whose content type is JSON. */
export type ValueForm = 'text' | 'json';

type Fields = Readonly<Record<string, unknown>>;

/** Moves the bytes of `value` to `json` if they can be inlined. */
export function withJsonMember(message: Fields): Fields {
  const { value, content_type: type, content_encoding: coding } = message;
  const isDeclared = typeof type === 'string' && kindOfType(type) === 'json' && !coding;
  if (!isDeclared || !(value instanceof Uint8Array)) return message;
  const json = withoutByteOrderMark(value);
  return isJson(json) ? { ...message, value: undefined, json } : message;
}

function withoutByteOrderMark(bytes: Uint8Array): Uint8Array {
  return bytes[0] === 0xef && bytes[1] === 0xbb && bytes[2] === 0xbf ? bytes.subarray(3) : bytes;
}

/**
 * Removes line breaks, because events and streamed entries must be single lines. This is safe: in
 * valid JSON, a line break is always white space.
 */
export function onOneLine(json: string): string {
  return json.replaceAll(/[\r\n]/g, '');
}

function isJson(bytes: Uint8Array): boolean {
  if (!isUtf8(bytes)) return false;
  const text = textOfBytes(bytes, 'utf8');
  if (nestingDepthOf(text) > NESTING_MAX) return false;
  try {
    checkJsonSyntax(text);
    return true;
  } catch {
    return false;
  }
}
