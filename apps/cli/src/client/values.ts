/** Values as a command line has them: a text, `-` for standard input, `@FILE` for a file, `@@…` for a text that begins with @. */
import { CommandError } from '../command-error.ts';
import { createReadStream } from 'node:fs';
import type { Entry } from '@kvstore/client';
import { UsageError } from './arguments.ts';
import { ExitCode } from './exit-codes.ts';

export const VALUE_HELP =
  'A value is a text, - for standard input, @FILE for the bytes of a file, or @@TEXT for a text that begins with @.';

/** The store takes no larger value. */
const VALUE_BYTES_MAX = 16 * 1024 * 1024;

export async function readValue(word: string): Promise<string | Uint8Array> {
  if (word === '-') return readWhole(process.stdin);
  if (word.startsWith('@@') || !word.startsWith('@')) return word.replace(/^@@/, '@');
  const path = word.slice(1);
  try {
    return await readWhole(createReadStream(path));
  } catch (error) {
    if (error instanceof CommandError) throw error;
    throw new CommandError(`cannot read ${path} (${(error as NodeJS.ErrnoException).code})`);
  }
}

/** Stops where it is too large: a pipe may have no end. */
async function readWhole(stream: AsyncIterable<Buffer>): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes <= VALUE_BYTES_MAX) continue;
    throw new CommandError(
      `the value is larger than ${VALUE_BYTES_MAX} bytes`,
      ExitCode.usage,
      'VALUE_TOO_LARGE',
    );
  }
  return Buffer.concat(chunks);
}

/** JSON of the command line: an object. */
export async function readObject(word: string, what: string): Promise<object> {
  const value = await readValue(word);
  const text = typeof value === 'string' ? value : Buffer.from(value).toString();
  let parsed: unknown;
  try {
    parsed = JSON.parse(text);
  } catch (error) {
    throw new UsageError(`${what} is no JSON: ${(error as Error).message}`);
  }
  if (typeof parsed === 'object' && parsed !== null && !Array.isArray(parsed)) return parsed;
  throw new UsageError(`${what} is a JSON object: {…}`);
}

/** As it was before it was packed for the store, if it was. */
export function plainBytes(entry: Entry): Uint8Array {
  const bytes = entry.bytes();
  const coding = entry.contentEncoding;
  if (coding === undefined) return bytes;
  const zlib = process.getBuiltinModule('node:zlib');
  if (coding === 'gzip') return zlib.gunzipSync(bytes);
  return coding === 'br' ? zlib.brotliDecompressSync(bytes) : zlib.zstdDecompressSync(bytes);
}

/** The same in parts, for a value that was left out of its entry. */
export function plainParts(entry: Entry): AsyncIterable<Uint8Array> {
  const { Readable, pipeline } = process.getBuiltinModule('node:stream');
  const packed = Readable.fromWeb(entry.stream() as Parameters<typeof Readable.fromWeb>[0]);
  const coding = entry.contentEncoding;
  if (coding === undefined) return packed;
  const zlib = process.getBuiltinModule('node:zlib');
  const unpack =
    coding === 'gzip'
      ? zlib.createGunzip()
      : coding === 'br'
        ? zlib.createBrotliDecompress()
        : zlib.createZstdDecompress();
  // An error ends `unpack` with it, and is thrown to its reader.
  return pipeline(packed, unpack, () => undefined);
}
