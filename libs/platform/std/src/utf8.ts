/**
 * Converts names and small fields to and from UTF-8. Values of keys are bytes and are never
 * converted.
 */
import { DecodeError } from './bytes.ts';

const encoder = new TextEncoder();
const decoder = new TextDecoder('utf-8', { fatal: true, ignoreBOM: true });
/**
 * V8 allocates byte arrays up to this size on its own heap, which is cheaper than the native
 * allocation that `TextEncoder` always makes. So short ASCII strings are encoded by hand.
 */
const ON_HEAP_BYTES_MAX = 64;

/** Lone surrogates become U+FFFD. Text from users must be checked for them first. */
export function encodeUtf8(text: string): Uint8Array {
  if (text.length > ON_HEAP_BYTES_MAX) return encoder.encode(text);
  const bytes = new Uint8Array(text.length);
  for (let i = 0; i < text.length; i++) {
    const code = text.charCodeAt(i);
    if (code > 0x7f) return encoder.encode(text);
    bytes[i] = code;
  }
  return bytes;
}

/** Throws `DecodeError` if the bytes are not valid UTF-8. */
export function decodeUtf8(bytes: Uint8Array): string {
  try {
    return decoder.decode(bytes);
  } catch {
    throw new DecodeError('not UTF-8');
  }
}

interface CachedName {
  readonly bytes: Uint8Array;
  readonly text: string;
}

const CACHED_NAMES_MAX = 256;
const CACHED_BYTES_MAX = 64;
const nameCache: (CachedName | undefined)[] = Array.from({ length: 2 * CACHED_NAMES_MAX });

/**
 * Like `decodeUtf8`, for a part of `bytes`. Caches a few short strings, because comparing bytes is
 * faster than decoding them.
 */
export function decodeName(bytes: Uint8Array, at: number, length: number): string {
  if (length === 0) return '';
  const hashOfEndBytes = 7 * (bytes[at] as number) + 31 * (bytes[at + length - 1] as number);
  // Each hash has two cache slots. Otherwise two colliding names that occur in every request would
  // keep evicting each other.
  const slot = 2 * ((length + hashOfEndBytes) % CACHED_NAMES_MAX);
  const newer = nameCache[slot];
  if (newer !== undefined && matchesAt(bytes, at, length, newer.bytes)) return newer.text;
  const older = nameCache[slot + 1];
  if (older !== undefined && matchesAt(bytes, at, length, older.bytes)) return older.text;
  const name = bytes.slice(at, at + length);
  const text = decodeUtf8(name);
  if (length > CACHED_BYTES_MAX) return text;
  nameCache[slot + 1] = newer;
  nameCache[slot] = { bytes: name, text };
  return text;
}

const encodedNames = new Map<string, Uint8Array>();

/**
 * Like `encodeUtf8`, but cached, for names that recur often. The returned bytes are shared and must
 * not be modified.
 */
export function encodeName(name: string): Uint8Array {
  const known = encodedNames.get(name);
  if (known !== undefined) return known;
  const bytes = encodeUtf8(name);
  if (encodedNames.size >= CACHED_NAMES_MAX) encodedNames.clear();
  encodedNames.set(name, bytes);
  return bytes;
}

function matchesAt(bytes: Uint8Array, at: number, length: number, part: Uint8Array): boolean {
  if (length !== part.length) return false;
  for (let i = 0; i < length; i++) if (bytes[at + i] !== part[i]) return false;
  return true;
}
