/**
 * Decodes text files as editors and shells save them: UTF-8 with or without a byte-order mark, and
 * UTF-16 with one, as PowerShell's `>` writes it. Anything else is rejected with an error that
 * gives the line number. Nothing is guessed or replaced.
 */
import { DecodeError } from './bytes.ts';

const BYTE_ORDER_MARKS = [
  [[0xef, 0xbb, 0xbf], 'utf-8'],
  [[0xff, 0xfe], 'utf-16le'],
  [[0xfe, 0xff], 'utf-16be'],
] as const;
export const MARK_BYTES_MAX = 3;
const UTF8 = new TextDecoder('utf-8', { fatal: true });

/** The encoding that a byte-order mark at the start of `bytes` declares, if there is one. */
export function encodingByMark(bytes: Uint8Array): 'utf-8' | 'utf-16le' | 'utf-16be' | undefined {
  return BYTE_ORDER_MARKS.find(([mark]) => mark.every((byte, i) => bytes[i] === byte))?.[1];
}

/**
 * Returns the text without the byte-order mark, with its line breaks unchanged. Throws
 * `DecodeError`, which names the line.
 */
export function decodeText(bytes: Uint8Array): string {
  const encoding = encodingByMark(bytes);
  let text: string;
  try {
    text = (encoding === undefined ? UTF8 : new TextDecoder(encoding, { fatal: true })).decode(
      bytes,
    );
  } catch {
    // Decode again leniently, only to locate the error: invalid bytes become U+FFFD.
    const replaced = new TextDecoder(encoding ?? 'utf-8').decode(bytes);
    const name = encoding?.startsWith('utf-16') ? 'UTF-16' : 'UTF-8';
    throw decodeError(replaced, '\uFFFD', `is not ${name}`);
  }
  if (text.includes('\0'))
    throw decodeError(text, '\0', 'has a NUL, which suggests UTF-16 without a byte-order mark');
  return text;
}

/**
 * Decodes a file with a single value, such as a password. Removes the line break that editors add.
 */
export function decodeLine(bytes: Uint8Array): string {
  return decodeText(bytes).replace(/\r?\n$/, '');
}

function decodeError(text: string, badCharacter: string, what: string): DecodeError {
  const line = text.slice(0, text.indexOf(badCharacter)).split(/\r\n|\r|\n/).length;
  return new DecodeError(`line ${line} ${what}: save the file as UTF-8`);
}
