/**
 * Values on a command line: literal text, `-` for standard input, `@FILE` for a file, `@@…` for a
 * text that begins with @. Also validates JSON arguments, and decompresses stored values for
 * output.
 */
import { UsageError } from '@kvstore/config';
import { CommandError } from '../command-error.ts';
import { createReadStream } from 'node:fs';
import { checkJsonSyntax, JsonSyntaxError } from '@kvstore/api';
import type { Entry } from '@kvstore/client';
import { decompressParts, joinUpTo, Limits } from '@kvstore/contract';
import { DecodeError, decodeText, parseExactJson } from '@kvstore/std';
import { ExitCode } from './exit-codes.ts';
import { type LossOptions, refuseLoss } from './json-text.ts';

export const VALUE_HELP =
  'A value is text, - for standard input, @FILE for the bytes of a file, or @@TEXT for a text that begins with @.';

const TOO_LARGE_SUFFIX = `is larger than ${Limits.valueBytesMax} bytes`;
/** The member of an API request that holds a JSON value to store. */
const STORED_VALUE_MEMBER = 'json';

/** `what` names the value in the error if it is too large. */
export async function readValue(word: string, what = 'the value'): Promise<string | Uint8Array> {
  const tooLargeMessage = `${what} ${TOO_LARGE_SUFFIX}`;
  if (word === '-') return readWhole(process.stdin, tooLargeMessage);
  if (!word.startsWith('@')) return word;
  if (word.startsWith('@@')) return word.slice(1);
  const path = word.slice(1);
  if (path === '') throw new UsageError('@ names no file: write @@ for a literal @');
  try {
    return await readWhole(createReadStream(path), tooLargeMessage);
  } catch (error) {
    if (error instanceof CommandError) throw error;
    throw new CommandError(`cannot read ${path} (${(error as NodeJS.ErrnoException).code})`);
  }
}

/** Stops reading at the size limit, because a pipe may never end. */
async function readWhole(
  stream: AsyncIterable<Buffer>,
  tooLargeMessage = `the value ${TOO_LARGE_SUFFIX}`,
): Promise<Uint8Array> {
  const chunks: Buffer[] = [];
  let bytes = 0;
  for await (const chunk of stream) {
    chunks.push(chunk);
    bytes += chunk.length;
    if (bytes <= Limits.valueBytesMax) continue;
    throw new CommandError(tooLargeMessage, ExitCode.usage, 'VALUE_TOO_LARGE');
  }
  return Buffer.concat(chunks);
}

/**
 * Reads an object in JSON or YAML from a command-line argument. A file may be UTF-8, or UTF-16 with a
 * byte-order mark.
 */
export async function readObject(word: string, what: string): Promise<object> {
  const text = textOfValue(await readValue(word, what), what);
  const json = /^\s*([[{]|$)/.test(text) ? text : await convertYaml(text, what);
  // Numbers inside a value to store keep all their digits, however large. Elsewhere, a number that
  // parsing would round is rejected. Duplicate member names are rejected everywhere.
  const source = validatedJson(json, what, { refusesLoss: true });
  if (source.startsWith('{')) return parseExactJson(source, STORED_VALUE_MEMBER) as object;
  throw new UsageError(
    `${what} must be a JSON object, {…}, or a YAML mapping. Name a file as @FILE`,
  );
}

async function convertYaml(text: string, what: string): Promise<string> {
  // Imported lazily, because the parser costs start time.
  const { yamlToJson } = await import('./yaml/yaml-to-json.ts');
  return yamlToJson(text, (place, cause) => new UsageError(`${what}: ${place}: ${cause}`));
}

function textOfValue(value: string | Uint8Array, what: string): string {
  try {
    return typeof value === 'string' ? value : decodeText(value);
  } catch (error) {
    throw error instanceof DecodeError ? new UsageError(`${what}: ${error.message}`) : error;
  }
}

/**
 * Checks that `value` holds exactly one JSON value, and returns its text. Throws `UsageError` with
 * the position of the error. `refusesLoss` also rejects what `JSON.parse` would lose.
 */
export function validatedJson(
  value: string | Uint8Array,
  what: string,
  options: LossOptions & { readonly refusesLoss?: boolean } = {},
): string {
  const text = textOfValue(value, what);
  try {
    checkJsonSyntax(text);
    if (options.refusesLoss === true) refuseLoss(text, options);
    return text.trim();
  } catch (error) {
    if (!(error instanceof JsonSyntaxError)) throw error;
    throw new UsageError(`${what}: line ${error.line}, column ${error.column}: ${error.reason}`);
  }
}

/** Limits the decompressed size, because a small value can expand enormously. */
const PLAIN_BYTES_MAX = 64 * 1024 * 1024;

/** The whole value, decompressed if it has a content encoding. Throws `CommandError`. */
export async function decompressedBytes(entry: Entry): Promise<Uint8Array> {
  const stored = entry.bytes();
  if (entry.contentEncoding === undefined) return stored;
  const plain = await joinUpTo(decompressed(entry, entry.contentEncoding, stored), PLAIN_BYTES_MAX);
  if (plain === undefined) throw decompressedTooLarge(entry);
  return plain;
}

/**
 * Like `decompressedBytes`, but yields parts, so the decompressed size is unlimited. Only the
 * compressed bytes are read whole. If the reply omitted the value as too large, it is fetched from
 * the store.
 */
export async function* decompressedStream(entry: Entry): AsyncGenerator<Uint8Array, void> {
  const stream = entry.stream() as unknown as AsyncIterable<Buffer, void>;
  if (entry.contentEncoding === undefined) return yield* stream;
  yield* decompressed(entry, entry.contentEncoding, await readWhole(stream));
}

async function* decompressed(entry: Entry, coding: string, stored: Uint8Array) {
  // Rejects bytes after the compressed data, except for the zeros with which a gzip stream may be
  // padded.
  const afterFrame = (rest: Uint8Array): void => {
    const isGzipPadding = coding === 'gzip' && rest.every((byte) => byte === 0);
    if (rest.length > 0 && !isGzipPadding) throw new Error('bytes after its end');
  };
  try {
    yield* decompressParts(coding, stored, { chunkSize: 256 * 1024, afterFrame });
  } catch (error) {
    throw decompressionError(entry, error);
  }
}

function decompressionError({ key, contentEncoding }: Entry, error: unknown): CommandError {
  return new CommandError(
    `the value of ${key} is marked as ${contentEncoding}, but cannot be decompressed (${(error as Error).message}): get -o json prints it as it is stored`,
  );
}

function decompressedTooLarge({ key }: Entry): CommandError {
  return new CommandError(
    `the value of ${key} decompresses to more than ${PLAIN_BYTES_MAX} bytes: kvstore get prints it`,
    ExitCode.failed,
    'VALUE_TOO_LARGE',
  );
}
