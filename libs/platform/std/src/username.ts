/** The rules for usernames, shared by all code that handles them. */
import { encodeUtf8 } from './utf8.ts';

const BYTES_MAX = 255;
/** Control characters, and lone surrogates, which UTF-8 cannot encode. */
const REFUSED = /[\p{Cc}\p{Cs}]/u;

/** Describes a valid username, for error messages. */
export const USERNAME_FORM = '1 to 255 bytes without control characters';

export function isUsername(name: unknown): name is string {
  return (
    typeof name === 'string' &&
    name !== '' &&
    name.length <= BYTES_MAX &&
    encodeUtf8(name).length <= BYTES_MAX &&
    !REFUSED.test(name)
  );
}

/** Normalizes case and whitespace in a username, as LDAP directories do when they compare names. */
export function foldUsername(name: string): string {
  return name.normalize('NFKC').toLowerCase().trim().replaceAll(/\s+/g, ' ');
}
