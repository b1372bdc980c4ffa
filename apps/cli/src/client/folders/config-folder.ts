/** The keys that a folder of files describes. A file that may hold settings is never passed over. */
import { readdirSync, type Stats, statSync } from 'node:fs';
import { extname, join } from 'node:path';
import type { WantedKey } from '@kvstore/client/folders';
import { UsageError } from '@kvstore/config';
import { Limits } from '@kvstore/contract';
import { BYTES_TYPE } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Imported } from '../import/imported.ts';
import { quoted } from '../quoted.ts';
import {
  type ConfigFile,
  type FileOptions,
  FORMAT_BY_EXTENSION,
  readConfigFile,
} from './config-file.ts';

const KEYS_MAX = 1_000_000;

const HIDDEN_NAME = /^\.(?!env(\.|$))/;
/** Files that lie beside configuration, and are none: documentation, samples, and what editors and Windows leave. */
const SKIPPED_NAMES = [
  /^(readme|licen[cs]e|codeowners)(\.(txt|rst|adoc))?$|\.md$/i,
  /\.(example|sample|template|dist)$/i,
  /~$|^#.*#$|\.(bak|orig|swp)$/i,
  /^(thumbs\.db|desktop\.ini)$/i,
];

type FolderOptions = Omit<FileOptions, 'warn'>;

interface NamedFile extends ConfigFile {
  /** The path below the folder, without the extension. For a file `.env`, that of its folder. */
  readonly name: string;
}

/** Throws `CommandError` or `UsageError`. */
export async function readConfigFolder(
  folder: string,
  prefix: string,
  options: FolderOptions,
): Promise<readonly WantedKey[]> {
  if (!statOf(folder).isDirectory())
    throw new UsageError(`${folder} is a file: name the folder that has it, or use kvstore import`);
  const pathByKey = new Map<string, string>();
  const wanted: WantedKey[] = [];
  for (const file of filesIn(folder, [], new Set())) {
    for (const record of await recordsOf(file, options)) {
      const { value: bytes, contentType = BYTES_TYPE } = record;
      const key = keyOf(prefix, file, record);
      const other = pathByKey.get(key);
      if (other !== undefined)
        throw refusal(
          `${other} and ${file.path} both give the key ${quoted(key)}: remove it from one`,
        );
      if (wanted.length === KEYS_MAX) throw refusal(`${folder} has more than ${KEYS_MAX} keys`);
      pathByKey.set(key, file.path);
      wanted.push({ key, content: { bytes, contentType } });
    }
  }
  if (wanted.length > 0) return wanted;
  throw refusal(
    `${folder} has no keys: check the path. To empty a prefix, use kvstore del --prefix`,
  );
}

async function recordsOf(file: NamedFile, options: FolderOptions): Promise<readonly Imported[]> {
  const warn = (message: string) => notice(`${file.path}: ${message}`);
  try {
    return await readConfigFile(file, { ...options, warn });
  } catch (error) {
    if (!(error instanceof CommandError || error instanceof UsageError)) throw error;
    throw refusal(`${file.path}: ${error.message}`);
  }
}

function keyOf(prefix: string, { path, name }: NamedFile, { place, key }: Imported): string {
  const rest = [name, key].filter(Boolean).join('/');
  if (rest === '') throw refusal(`${path} gives no key: name it like app.env, or add --flatten`);
  const whole = prefix + rest;
  if (whole.isWellFormed() && Buffer.byteLength(whole) <= Limits.keyBytesMax) return whole;
  const rule = `valid text of at most ${Limits.keyBytesMax} bytes`;
  throw refusal(`${path}: ${place}: the key ${quoted(whole)} must be ${rule}`);
}

/** Follows links. `ancestors` identifies the folders above, so that a circle ends. */
function* filesIn(
  folder: string,
  parents: readonly string[],
  ancestors: ReadonlySet<string>,
): Generator<NamedFile> {
  const { dev, ino } = statOf(folder);
  const id = `${dev}:${ino}`;
  if (ancestors.has(id)) throw refusal(`${folder} links to a folder above it: remove the link`);
  for (const name of orRefusal(folder, () => readdirSync(folder)).toSorted()) {
    if (HIDDEN_NAME.test(name)) continue;
    const path = join(folder, name);
    const stats = statOf(path);
    if (stats.isDirectory()) {
      yield* filesIn(path, [...parents, name], new Set(ancestors).add(id));
      continue;
    }
    if (SKIPPED_NAMES.some((pattern) => pattern.test(name))) continue;
    const extension = name === '.env' ? name : extname(name);
    const format = FORMAT_BY_EXTENSION.get(extension.toLowerCase());
    if (format === undefined || !stats.isFile()) {
      const known = [...FORMAT_BY_EXTENSION.keys()].join(', ');
      throw refusal(
        `${path} is not a file that ends in ${known}: rename it, or move it out of the folder`,
      );
    }
    const parts = [...parents, name.slice(0, -extension.length)].filter(Boolean);
    yield { path, format, size: stats.size, name: parts.join('/') };
  }
}

function statOf(path: string): Stats {
  return orRefusal(path, () => statSync(path));
}

function orRefusal<Result>(path: string, read: () => Result): Result {
  try {
    return read();
  } catch (error) {
    throw refusal(`cannot read ${path} (${(error as NodeJS.ErrnoException).code}): check the path`);
  }
}

function refusal(message: string): CommandError {
  return new CommandError(message, ExitCode.usage);
}
