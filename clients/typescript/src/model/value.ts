/**
 * Encodes and decodes values: strings, bytes, or anything that JSON can hold. The content type
 * stored with a value decides how it is decoded, so with the default types `get` returns what `put`
 * was given. An explicit type can change that: bytes stored as JSON are read back parsed.
 */
import { BYTES_TYPE, JSON_TYPE, kindOfType, TEXT_TYPE } from '../gen/value-kind.ts';
import { checkText, invalid, describeValue, typeOf } from './checks.ts';
import { KvError } from './errors.ts';
import { fromJson, toJson } from './json.ts';
import { isByteSource } from './parts.ts';

/**
 * How the store's API carries any value inside a JSON message: as text or base64. This is unrelated
 * to whether the value itself is JSON.
 */
export interface JsonBytes {
  readonly value?: string;
  readonly encoding?: 'utf8' | 'base64';
}

export interface Encoded {
  readonly text?: string;
  readonly bytes?: Uint8Array;
  readonly contentType: string;
}

const encoder = new TextEncoder();

/**
 * Returns a copy, because the caller may change the value before it is sent. Rejects a value that
 * cannot be encoded without loss.
 */
export function encodeValue(value: unknown, contentType?: string): Encoded {
  if (isBytes(value)) return { bytes: copyOf(value), contentType: contentType || BYTES_TYPE };
  if (contentType === '') throw invalid('contentType is empty: specify a type, or leave it out');
  if (
    typeof value === 'string' &&
    (contentType === undefined || kindOfType(contentType) !== 'json')
  ) {
    checkText(value, 'the value');
    return { text: value, contentType: contentType ?? TEXT_TYPE };
  }
  if (isByteSource(value)) throw invalid('a stream or a file must be written with putStream');
  const text = toJson(value);
  if (text === undefined)
    throw invalid(`${describeValue(value)} is not a value: use delete to remove a key`);
  return { text, contentType: contentType ?? JSON_TYPE };
}

function copyOf(value: ArrayBuffer | ArrayBufferView): Uint8Array {
  if (!ArrayBuffer.isView(value)) return new Uint8Array(value).slice();
  return new Uint8Array(value.buffer, value.byteOffset, value.byteLength).slice();
}

/** Whether a value that is stored with this type is read back unchanged. */
export function roundTripsAs(value: unknown, contentType: string): boolean {
  const kind = kindOfType(contentType);
  if (kind === 'json') return !isBytes(value);
  return isBytes(value) || (typeof value === 'string' && kind === 'text');
}

export function isBytes(value: unknown): value is ArrayBuffer | ArrayBufferView {
  return ArrayBuffer.isView(value) || typeOf(value) === 'ArrayBuffer';
}

export function bytesOf({ text, bytes }: Encoded): Uint8Array {
  return bytes ?? encoder.encode(text);
}

export function jsonBytesOf({ text, bytes }: Encoded): JsonBytes {
  if (bytes === undefined) return { value: text ?? '' };
  return { value: toBase64(bytes), encoding: 'base64' };
}

export function fromJsonBytes({ value = '', encoding }: JsonBytes): Uint8Array {
  return encoding === 'base64' ? fromBase64(value) : encoder.encode(value);
}

export function decodeText(text: string, kind: 'json' | 'text'): unknown {
  return kind === 'json' ? parseStored(text) : text;
}

/** Decodes an uncompressed value. */
export function decodeBytes(bytes: Uint8Array, contentType: string): unknown {
  const kind = kindOfType(contentType);
  if (kind === 'bytes') return bytes;
  const text = tryDecodeUtf8(bytes);
  return text === undefined ? bytes : decodeText(text, kind);
}

/** Skips a byte-order mark, as the store does when it validates or indexes a value. */
function parseStored(text: string): unknown {
  return fromJson(text.startsWith('\ufeff') ? text.slice(1) : text);
}

/**
 * Tries to parse text or bytes as JSON. Returns undefined if that fails, or if the content type is
 * JSON, because such a value was already parsed.
 */
export function tryParseJson(decoded: unknown, contentType = TEXT_TYPE): unknown {
  if (kindOfType(contentType) === 'json') return undefined;
  const text = typeof decoded === 'string' ? decoded : tryDecodeUtf8(decoded as Uint8Array);
  try {
    return parseStored(text ?? '');
  } catch (thrown) {
    // The text is JSON, but this platform cannot read it exactly.
    if (KvError.is(thrown)) throw thrown;
    return undefined;
  }
}

/** Unlike `jsonBytesOf`, uses base64 only if the bytes are not valid UTF-8. */
export function toJsonBytes(bytes: Uint8Array): JsonBytes {
  const text = tryDecodeUtf8(bytes);
  return text === undefined
    ? { value: toBase64(bytes), encoding: 'base64' }
    : { value: text, encoding: 'utf8' };
}

/** Returns undefined if the bytes are not valid UTF-8. */
export function tryDecodeUtf8(bytes: Uint8Array): string | undefined {
  try {
    return new TextDecoder('utf-8', { fatal: true, ignoreBOM: true }).decode(bytes);
  } catch {
    return undefined;
  }
}

/** The native base64 methods of newer JavaScript engines. */
interface Base64Bytes {
  readonly toBase64?: () => string;
}
interface Base64Decoder {
  readonly fromBase64?: (text: string) => Uint8Array;
}

/**
 * The number of bytes passed to one call of `String.fromCharCode`. Every engine supports this many
 * arguments.
 */
const CHUNK = 8_192;

function toBase64(bytes: Uint8Array): string {
  const native = bytes as Base64Bytes;
  if (native.toBase64 !== undefined) return native.toBase64();
  let binary = '';
  for (let at = 0; at < bytes.length; at += CHUNK) {
    binary += String.fromCharCode(...bytes.subarray(at, at + CHUNK));
  }
  return btoa(binary);
}

function fromBase64(text: string): Uint8Array {
  const native = Uint8Array as Base64Decoder;
  if (native.fromBase64 !== undefined) return native.fromBase64(text);
  return Uint8Array.from(atob(text), (char) => char.charCodeAt(0));
}
