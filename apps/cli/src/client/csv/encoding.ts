/** Detects the encoding of CSV: UTF-8, UTF-16, or Windows-1252, in which Excel saves Western languages. */
import { refuseDoubts, Unreadable } from '../import/imported.ts';
import { decodeChunks, InvalidTextError } from '../import/input.ts';
import type { Source } from '../import/source.ts';
import { quoted } from '../json-scanner.ts';
import type { CsvOptions } from './options.ts';

const WESTERN = 'windows-1252';
/** Matches the garbage that results when UTF-8 or a non-Western encoding is decoded as Windows-1252. */
const NOT_WESTERN = /\P{ASCII}{4}|[\x80-\x9f]|[ÂÃ][\xa0-\xbf]|â€|ï»¿/u;
/** Central European and Turkish text decodes as Windows-1252 too, but with wrong letters. */
const SIMILAR = ['windows-1250', 'windows-1254'];
const CONTEXT_BYTES = 8;
/** Non-CSV file types, recognized by their first bytes in hexadecimal. */
const OTHER_FILES = [
  [/^(504b0304|d0cf11e0)/, 'this is a workbook or an archive: save the sheet as CSV'],
  [/^(1f8b|28b52ffd)/, 'this is compressed: decompress it first'],
] as const;

/** Reads the whole file. Throws `Unreadable` unless all of it is valid in the detected encoding. */
export async function detectEncoding(source: Source, { encoding }: CsvOptions): Promise<string> {
  const start = await firstBytesInHex(source);
  const other = OTHER_FILES.find(([pattern]) => pattern.test(start));
  if (other !== undefined) throw new Unreadable('line 1', other[1]);
  const expected = encoding ?? guessUnicodeEncoding(start);
  // Count the lines while decoding, to report where the first invalid byte is.
  let line = 1;
  let cause: string;
  try {
    for await (const text of decodeChunks(source(), expected)) line += text.split('\n').length - 1;
    return expected;
  } catch (error) {
    if (!(error instanceof InvalidTextError)) throw error;
    cause = error.message;
  }
  // The file is invalid in the expected encoding. Try Windows-1252, but only if UTF-8 was a guess
  // and not the user's choice.
  const wasUtf8Guessed = encoding === undefined && expected === 'utf-8';
  if (!wasUtf8Guessed || !(await isWestern(source))) {
    throw new Unreadable(
      `line ${line}`,
      `${cause}: save the file as UTF-8, or name its encoding with --encoding`,
    );
  }
  return WESTERN;
}

async function firstBytesInHex(source: Source): Promise<string> {
  let start = Buffer.alloc(0);
  for await (const chunk of source()) {
    start = Buffer.concat([start, chunk]);
    if (start.length >= 4) break;
  }
  return start.toString('hex', 0, 4);
}

/**
 * Recognizes UTF-16 by its byte order mark, or by the zero bytes of ASCII characters. `start` is
 * the first four bytes in hexadecimal.
 */
function guessUnicodeEncoding(start: string): string {
  if (/^(fffe|..00..00)/.test(start)) return 'utf-16le';
  return /^(feff|00..00..)/.test(start) ? 'utf-16be' : 'utf-8';
}

/**
 * Returns false if the file is probably not in Windows-1252. Throws `Unreadable` if it has another
 * meaning in a similar encoding.
 */
async function isWestern(source: Source): Promise<boolean> {
  const decoder = new TextDecoder(WESTERN);
  let doubt: string | undefined;
  for await (const chunk of source()) {
    const text = decoder.decode(chunk, { stream: true });
    if (NOT_WESTERN.test(text) || text.includes('\0')) return false;
    doubt ??= encodingDoubt(chunk, text);
  }
  refuseDoubts([doubt]);
  return true;
}

/** All these encodings have one byte for each character, so the offsets in their texts agree. */
function encodingDoubt(bytes: Uint8Array, western: string): string | undefined {
  for (const name of SIMILAR) {
    const other = new TextDecoder(name).decode(bytes);
    if (other === western) continue;
    const at = bytes.findIndex((_, i) => other[i] !== western[i]);
    const around = (text: string): string =>
      quoted(text.slice(Math.max(at - CONTEXT_BYTES, 0), at + CONTEXT_BYTES));
    return `it is not UTF-8, and has ${around(western)} with --encoding ${WESTERN}, but ${around(other)} with --encoding ${name}: name its encoding`;
  }
  return undefined;
}
