/** Checks that a CSV file is text in its encoding. The encoding is never guessed, because a wrong guess stores wrong letters. */
import { decodeChunks, InvalidTextError } from '../import/decode-chunks.ts';
import { Unreadable } from '../import/imported.ts';
import type { Source } from '../import/source.ts';

/** Non-CSV file types, recognized by their first bytes in hexadecimal. */
const OTHER_FILES = [
  [/^(504b0304|d0cf11e0)/, 'this is a workbook or an archive: save the sheet as CSV'],
  [/^(1f8b|28b52ffd)/, 'this is compressed: decompress it first'],
] as const;

/** Reads the whole file. Throws `Unreadable` with the line of the first invalid byte. */
export async function checkText(source: Source, encoding: string | undefined): Promise<void> {
  const start = await firstBytesInHex(source);
  const other = OTHER_FILES.find(([pattern]) => pattern.test(start));
  if (other !== undefined) throw new Unreadable('line 1', other[1]);
  let line = 1;
  try {
    for await (const text of decodeChunks(source(), encoding)) line += text.split('\n').length - 1;
  } catch (error) {
    if (!(error instanceof InvalidTextError)) throw error;
    throw new Unreadable(
      `line ${line}`,
      `${error.message}: save the file as UTF-8, or name its encoding, such as --encoding windows-1252 for Excel in Western languages, or --encoding utf-16le`,
    );
  }
}

async function firstBytesInHex(source: Source): Promise<string> {
  let start = Buffer.alloc(0);
  for await (const chunk of source()) {
    start = Buffer.concat([start, chunk]);
    if (start.length >= 4) break;
  }
  return start.toString('hex', 0, 4);
}
