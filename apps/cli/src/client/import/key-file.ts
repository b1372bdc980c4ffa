/**
 * Reads the keys of one file, in any format but records with a key column. It does not contact the
 * store. The parsers are imported lazily, because they cost start time.
 */
import { checkFileName, formatByName } from './file-name.ts';
import { FORMATS, ImportFile, type ReadOptions } from './formats.ts';
import type { Records } from './imported.ts';
import { readText } from './input.ts';
import { objectRecords } from './object-records.ts';
import { isYamlFile, readYamlFile } from './readers/yaml-file.ts';
import { bytesOf, isRegularFile, type Source } from './source.ts';

export const FILE_FORMATS = [...FORMATS, 'yaml', 'toml', 'properties'] as const;
export type FileFormat = (typeof FILE_FORMATS)[number];

export interface KeyFileOptions extends Pick<ReadOptions, 'separator' | 'envHash' | 'warn'> {
  /** If absent, the file's name and content decide. */
  readonly format?: FileFormat | undefined;
  /** Which document of a YAML or properties file to read, counting from 1. */
  readonly document?: number | undefined;
}

export interface KeyFile {
  /** Throws `Unreadable`. */
  readonly records: Records;
  /** False for a pipe that is streamed, whose records can be read only once. */
  readonly isRepeatable: boolean;
  /** Whether the records so far were independent lines, which stay valid if a later one is not. */
  isLineBased(): boolean;
}

/** `path` may be `-`. Each warning is given once. Throws `Unreadable` or `UsageError`. */
export async function openKeyFile(path: string, options: KeyFileOptions): Promise<KeyFile> {
  const { separator, document, envHash } = options;
  const warn = withoutRepeats(options.warn);
  const format = options.format ?? (await declaredFormatOf(path));
  if (format === 'toml') {
    const { TOML_CHARS_MAX, tomlMembers } = await import('./readers/toml.ts');
    const members = [...tomlMembers(await readText(bytesOf(path), TOML_CHARS_MAX), separator)];
    return inMemory(() => objectRecords(members, { separator, warn }));
  }
  if (format === 'properties') {
    const { propertiesRecords } = await import('./readers/properties.ts');
    const records = [...(await propertiesRecords(bytesOf(path), { document, warn }))];
    return inMemory(async function* () {
      yield* records;
    });
  }
  if (format === 'yaml') {
    const { source, isMapping } = await readYamlFile(path, document);
    const asJson = { format: isMapping ? 'object' : 'export', separator, warn } as const;
    return streamed(source, true, asJson);
  }
  if (format === undefined) await checkFileName(path, '.env');
  return streamed(() => bytesOf(path), await isRegularFile(path), {
    format,
    separator,
    envHash,
    isNamedEnv: formatByName(path) === '.env',
    keepsManifest: format === 'object',
    warn,
  });
}

/** These formats are known only by the file's name. For the others, the content decides. */
export async function declaredFormatOf(path: string): Promise<FileFormat | undefined> {
  const named = formatByName(path);
  if (named === 'TOML') return 'toml';
  if (named !== 'Java properties') return (await isYamlFile(path)) ? 'yaml' : undefined;
  // Any text is valid as properties, so JSON would be misread.
  await checkFileName(path, 'Java properties');
  return 'properties';
}

function inMemory(records: Records): KeyFile {
  return { records, isRepeatable: true, isLineBased: () => false };
}

function streamed(source: Source, isRepeatable: boolean, options: ReadOptions): KeyFile {
  let pass: ImportFile | undefined;
  return {
    records() {
      pass = new ImportFile(source(), options);
      return pass.records();
    },
    isRepeatable,
    isLineBased: () => pass?.isLineBased === true,
  };
}

/** Each pass over a file finds the same warnings. */
function withoutRepeats(warn: ReadOptions['warn']): ReadOptions['warn'] {
  const given = new Set<string>();
  return (message) => {
    if (!given.has(message)) warn(message);
    given.add(message);
  };
}
