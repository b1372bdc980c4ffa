/** The keys of one file of a folder, by the readers of `import`. */
import { readFileSync } from 'node:fs';
import { Limits } from '@kvstore/contract';
import { DecodeError, decodeText, JSON_TYPE } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { ImportFile } from '../import/formats.ts';
import { type Imported, Unreadable } from '../import/imported.ts';
import { openKeyFile } from '../import/key-file.ts';
import { minifyJson } from '../json-text.ts';
import { validatedJson } from '../values.ts';
import { flatten } from './flatten.ts';
import { nestDottedNames, objectOf } from './nesting.ts';

export const FORMAT_BY_EXTENSION = new Map<string, ConfigFormat>([
  ['.json', 'json'],
  ['.yaml', 'yaml'],
  ['.yml', 'yaml'],
  ['.toml', 'toml'],
  ['.properties', 'properties'],
  ['.env', 'env'],
]);
export type ConfigFormat = 'json' | 'yaml' | 'toml' | 'properties' | 'env';

export interface ConfigFile {
  readonly path: string;
  readonly format: ConfigFormat;
  readonly size: number;
}

export interface FileOptions {
  readonly flattens: boolean;
  readonly envHash: 'text' | 'comment' | undefined;
  readonly warn: (message: string) => void;
}

/** A key is relative to the file, so the value of a whole file has the empty one. Throws `CommandError`. */
export async function readConfigFile(file: ConfigFile, options: FileOptions): Promise<Imported[]> {
  const { path, format } = file;
  const { flattens, envHash } = options;
  if (file.size > Limits.valueBytesMax)
    throw new CommandError(`it has more than ${Limits.valueBytesMax} bytes: split it`);
  // The readers advise --flatten for a file with one member, which is an ordinary document here.
  const warn = format === 'env' || format === 'properties' ? options.warn : () => undefined;
  let records: AsyncIterable<Imported>;
  if (format === 'json' || format === 'yaml') {
    const json = await jsonOf(file);
    if (json !== '' && !json.startsWith('{')) return [document(minifyJson(json))];
    records = new ImportFile(inOneChunk(json), { format: 'object', warn }).records();
  } else {
    records = (await openKeyFile(path, { format, envHash, warn })).records();
  }
  const read = await Array.fromAsync(records);
  const members = format === 'properties' ? nestDottedNames(read) : read;
  return flattens ? flatten(members) : [document(objectOf(members))];
}

/** Empty for YAML without content. */
async function jsonOf({ path, format }: ConfigFile): Promise<string> {
  let text: string;
  try {
    // Thousands of small files are read several times faster without streams.
    text = decodeText(readFileSync(path));
  } catch (error) {
    const { code, message } = error as NodeJS.ErrnoException;
    throw new CommandError(error instanceof DecodeError ? message : `cannot read it (${code})`);
  }
  if (format === 'json') return validatedJson(text, 'invalid JSON');
  // Imported lazily, because the parser costs start time.
  const { yamlToJson } = await import('../yaml/yaml-to-json.ts');
  const choice = { number: undefined, remedy: 'give each document a file of its own' };
  return yamlToJson(text, (place, cause) => new Unreadable(place, cause), choice).trim();
}

async function* inOneChunk(text: string): AsyncGenerator<Uint8Array> {
  yield Buffer.from(text);
}

function document(value: Uint8Array): Imported {
  return { place: 'line 1', key: '', value, contentType: JSON_TYPE };
}
