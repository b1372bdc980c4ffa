/** The key of a cache is often a URL or a query, which can be longer than the store allows. */
import { checkText } from '../../model/checks.ts';
import { sha256 } from './sha256.ts';

const KEY_BYTES_MAX = 1_024;
const encoder = new TextEncoder();

/** Joins `prefix` and `key`. If that is too long, a hash replaces the end of `key`. */
export function cacheKeyOf(prefix: string, key: string): string {
  const whole = prefix + key;
  // A UTF-16 code unit takes up to three bytes.
  if (3 * whole.length <= KEY_BYTES_MAX) return whole;
  checkText(whole, 'the key');
  const bytes = encoder.encode(whole);
  if (bytes.length <= KEY_BYTES_MAX) return whole;
  const suffix = `~${sha256(bytes)}`;
  const { read } = encoder.encodeInto(whole, new Uint8Array(KEY_BYTES_MAX - suffix.length));
  return whole.slice(0, Math.max(read, prefix.length)) + suffix;
}
