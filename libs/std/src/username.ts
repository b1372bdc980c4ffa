/** What every place that names users takes for a username. */
import { encodeUtf8 } from './utf8.ts';

const BYTES_MAX = 255;
/** Control characters, and halves of characters, which UTF-8 cannot carry. */
const REFUSED = /[\p{Cc}\p{Cs}]/u;

/** How `isUsername` wants it. */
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

/** One form for all usernames that differ only in case or spaces, as directories compare them. */
export function foldUsername(name: string): string {
  return name.normalize('NFKC').toLowerCase().trim().replaceAll(/\s+/g, ' ');
}
