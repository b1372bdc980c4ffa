/**
 * Export and import of keys, including dumps of other stores.
 *
 * An import reads one of two kinds of input:
 *   - a dump, which lists keys with their values (`addFromDump`)
 *   - CSV rows or JSON objects, each stored under the key in its `--key-column` (`addByKeyColumn`)
 *
 * The whole input is validated before the first write, except for a dump from a pipe.
 *
 * An import measures times to live by `StoreClock`. If that cannot get the store's time, it uses this
 * machine's (`isLocal`).
 */
import { type Arguments, type Options, UsageError } from '@kvstore/config';
import { plural } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { type Entry, type KvClient, KvError } from '@kvstore/client';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { choiceOf, CSV_OPTIONS, csvOptionsOf } from '../csv/options.ts';
import { exitCodeOf } from '../exit-codes.ts';
import { withEtcdSource } from '../from-etcd/command.ts';
import { validateRecords, type ImportTarget } from '../import/checks.ts';
import type { RecordOptions } from '../import/csv-records.ts';
import { DryRun } from '../import/dry-run.ts';
import { checkFileName } from '../import/file-name.ts';
import type { Imported, Records } from '../import/imported.ts';
import {
  declaredFormatOf,
  FILE_FORMATS,
  type FileFormat,
  openKeyFile,
} from '../import/key-file.ts';
import { keyedRecords } from '../import/keyed-records.ts';
import { readYamlFile } from '../import/readers/yaml-file.ts';
import { type Source, withSource } from '../import/source.ts';
import { ImportWriter } from '../import/writer.ts';
import type { Row } from '../output.ts';
import { Progress } from '../progress.ts';
import { StoreClock } from '@kvstore/client/folders';
import { READ_POINT_OPTIONS, readPointOf } from '../read-point.ts';
import { CONSISTENCY_OPTION } from '../session.ts';

/** Receives the imported records: either the writer or a dry run. */
interface RecordReceiver {
  add(record: Imported): Promise<void> | void;
  flush?(): Promise<void>;
}

const PROGRESS_OPTION = {
  progress: { text: 'reports progress, even without a terminal' },
} as const;

const NAMESPACES_SHOWN_MAX = 10;

const exportKeys: ClientCommand = {
  name: 'export',
  usage: '[PREFIX]',
  operations: [],
  summary: 'Prints keys with their values and metadata, as JSON lines for import',
  details:
    'All keys are read at one revision. A store with several namespaces needs --namespace. Keys keep the time at which they expire. Keys with a lease are left out, because they expire with the client that holds the lease.',
  options: {
    ...PROGRESS_OPTION,
    ...READ_POINT_OPTIONS,
    ...CONSISTENCY_OPTION,
  },
  printsTables: false,
  wordsAllowedEmpty: () => ['PREFIX'],
  async run({ kv, output, chosenNamespace }, args) {
    const [prefix = ''] = args.words;
    const readOptions = readPointOf(args);
    if (chosenNamespace === undefined) await refuseOtherNamespaces(kv);
    if (prefix.includes('*') && (await kv.count(prefix)) === 0)
      throw new UsageError(
        `no key begins with ${prefix}: a prefix is literal text, so leave out the *`,
      );
    const progress = new Progress('keys', args.has('progress'));
    let leasedCount = 0;
    const verifiedUtf8Keys = new Set<string>();
    // Throws if the stored key is not valid UTF-8. A listing replaces invalid bytes with U+FFFD,
    // but a valid key may contain that character too. To tell the two apart, read the key by its
    // listed name: only a valid key is found. A name that is listed twice fails too, because at
    // most one of the two keys can really have that name.
    const checkKeyIsUtf8 = async (key: string): Promise<void> => {
      if (verifiedUtf8Keys.has(key) || (await kv.get(key, readOptions)) === undefined)
        throw invalidUtf8Error(key);
      verifiedUtf8Keys.add(key);
    };
    const exportLines = async function* (): AsyncGenerator<Row, void> {
      for await (const entry of kv.list(prefix, readOptions)) {
        progress.add(1);
        if (entry.lease !== undefined) {
          leasedCount++;
          continue;
        }
        if (entry.key.includes('\uFFFD')) await checkKeyIsUtf8(entry.key);
        yield lineOf(entry);
      }
    };
    await output.printJsonLines(exportLines(), (line) => line);
    progress.end();
    if (leasedCount > 0) notice(`left out ${plural(leasedCount, 'key')} with a lease`);
  },
};

/** An export has one namespace. Without a choice, it must not pass for a copy of the whole store. */
async function refuseOtherNamespaces(kv: KvClient): Promise<void> {
  const { namespaces = [] } = await kv.call('Namespaces', {});
  const names = namespaces.map(({ name = '' }) => name);
  if (names.every((name) => name === 'default')) return;
  const more = names.length > NAMESPACES_SHOWN_MAX ? ', …' : '';
  throw new UsageError(
    `an export has one namespace, and the store has keys in ${names.slice(0, NAMESPACES_SHOWN_MAX).join(', ')}${more}: choose one with --namespace`,
  );
}

function invalidUtf8Error(key: string): CommandError {
  return new CommandError(
    `the key ${JSON.stringify(key)} is not UTF-8, so the export is incomplete: copy such keys with a backup, or with etcdctl make-mirror`,
  );
}

function lineOf(entry: Entry): Row {
  const { key, value = '', encoding, content_type, content_encoding, tags } = entry.toJSON();
  return {
    key,
    value,
    ...(encoding === 'base64' && { encoding }),
    content_type,
    ...(content_encoding && { content_encoding }),
    ...(tags && Object.keys(tags).length > 0 && { tags }),
    ...(entry.expiresAt && { expires_at: entry.expiresAt.toISOString() }),
  };
}

const CSV_RECORD_OPTIONS: Options = {
  columns: { value: 'A,B', text: 'stores only these CSV columns' },
  'text-columns': {
    value: 'A,B',
    text: 'stores these CSV columns as strings',
    isRepeatable: true,
  },
  'number-columns': {
    value: 'A,B',
    text: 'stores these CSV columns as numbers',
    isRepeatable: true,
  },
  header: { value: 'A,B', text: 'names the columns of a CSV file that has no header' },
  'first-column': {
    value: 'NAME',
    text: 'names the unnamed first column of CSV from pandas or R',
    excludes: ['header'],
  },
  'all-rows': { text: 'confirms that CSV rows that look like totals or a header are records' },
  missing: {
    value: 'TEXT',
    text: 'a CSV cell value that counts as empty, such as NULL',
    isRepeatable: true,
  },
  unit: {
    value: 'TEXT',
    text: 'unit to strip from CSV numbers, such as kg',
    isRepeatable: true,
  },
  ...CSV_OPTIONS,
};

const importKeys: ClientCommand = {
  name: 'import',
  mustFinish: true,
  usage: 'FILE',
  operations: [],
  summary: 'Imports keys from a file, or from standard input (-)',
  details: [
    'The command reads the output of kvstore export, kvstore get -o json, consul kv export and etcdctl get --prefix -w json, a JSON object, the data of a ConfigMap or Secret, and .yaml, .toml, .properties and .env files. A file is checked before the first write. A pipe is read once: the import stops at a bad line, and says how many keys it wrote.',
    'With --key-column it reads records: CSV with a header, a JSON array of objects, JSON lines, or a list in a .yaml file. Each record is stored as JSON. Records are checked before the first write, even when they come from a pipe.',
    'Up to 4,000 keys are sent at once. If the store refuses some of them, the others are written, and the import stops there and names the refused ones.',
    'An interrupted import is safe to repeat: keys are written again with the same values. Keys that had a lease are left out. The command prints how many keys were written, how many already existed (with --if-absent), and how many had a lease.',
  ].join('\n'),
  options: {
    ...PROGRESS_OPTION,
    prefix: { value: 'TEXT', text: 'text to prepend to each key' },
    'if-absent': { text: 'leaves existing keys unchanged' },
    'dry-run': { text: 'checks the file and shows its first keys, without contacting the store' },
    format: {
      value: 'NAME',
      text: `${FILE_FORMATS.join(', ')}; detected from the name and the content by default`,
    },
    'env-hash': {
      value: 'MEANING',
      text: 'what a # within an unquoted word of a .env file is: text or comment',
      excludes: ['key-column', 'flatten'],
    },
    flatten: {
      text: 'makes a key of each value in nested JSON, YAML or TOML, such as en/menu/title',
      excludes: ['key-column'],
    },
    'key-separator': { value: 'TEXT', text: 'joins the parts of a flattened key; / by default' },
    document: {
      value: 'N',
      text: 'reads this document of a YAML or .properties file with several, counting from 1',
    },
    'key-column': {
      value: 'NAME',
      text: "the column, member or JSON pointer that holds each record's key",
      excludes: ['format'],
    },
    ...CSV_RECORD_OPTIONS,
  },
  async run(session, args) {
    const { output, namespace } = session;
    const kv = session.clientForImport();
    const [path = ''] = args.words;
    // The options for an import by `--key-column`, or undefined if the file is a dump of keys.
    const keyColumnOptions = recordOptionsOf(args);
    const file = await fileOptionsOf(path, args);
    if (file.format === undefined && keyColumnOptions !== undefined)
      await checkFileName(path, 'CSV');
    const clock = new StoreClock(args.has('dry-run') ? undefined : kv);
    const target = {
      clock,
      prefix: args.text('prefix') ?? '',
      namespace,
      isNamespaceGiven: args.has('namespace') || Boolean(process.env['KVSTORE_NAMESPACE']),
    };
    const readInto = (receiver: RecordReceiver): Promise<void> =>
      keyColumnOptions === undefined
        ? addFromDump(file, target, receiver)
        : addByKeyColumn(file, keyColumnOptions, target, receiver);
    if (args.has('dry-run')) {
      const dryRun = new DryRun();
      await readInto(dryRun);
      return dryRun.report(output);
    }
    const progress = new Progress('keys written', args.has('progress'));
    const writer = new ImportWriter(kv, args.has('if-absent'), progress, clock);
    try {
      await readInto(writer);
      await writer.flush();
    } catch (error) {
      if (!(error instanceof CommandError || error instanceof KvError)) throw error;
      const message = `${error.message.replace(/[.]$/, '')}. Stopped after ${progress.toString()}`;
      throw new CommandError(message, exitCodeOf(error), error.code);
    } finally {
      progress.end();
    }
    const { existingCount, leasedCount, expiredCount } = writer;
    if (progress.count + existingCount + leasedCount + expiredCount === 0)
      notice(`${path === '-' ? 'standard input' : path} has no keys`);
    const clockNote = clock.isLocal ? ', by the clock of this machine' : '';
    if (expiredCount > 0)
      notice(
        `left out ${plural(expiredCount, 'key that has', 'keys that have')} expired since the file was made${clockNote}`,
      );
    await output.printRows([
      { written: progress.count, existed: existingCount, leased: leasedCount },
    ]);
  },
};

interface FileOptions {
  readonly path: string;
  readonly format: FileFormat | undefined;
  readonly separator: string | undefined;
  readonly document: number | undefined;
  readonly envHash?: 'text' | 'comment' | undefined;
}

async function fileOptionsOf(path: string, args: Arguments): Promise<FileOptions> {
  const format = choiceOf(args, 'format', FILE_FORMATS) ?? (await declaredFormatOf(path));
  const document = args.number('document', 1);
  if (document !== undefined && format !== 'yaml' && format !== 'properties')
    throw new UsageError(
      '--document is for YAML and .properties files: name the file .yaml, or add --format yaml',
    );
  if (args.has('key-column') && (format === 'toml' || format === 'properties'))
    throw new UsageError(`${path} has keys, not a list of records: leave out --key-column`);
  if (!args.has('flatten')) {
    if (args.has('key-separator')) throw new UsageError('--key-separator needs --flatten');
    const envHash = choiceOf(args, 'env-hash', ['text', 'comment']);
    if (envHash !== undefined && format !== undefined && format !== 'env')
      throw new UsageError(`--env-hash is for .env files, not for the format ${format}`);
    return { path, format, separator: undefined, document, envHash };
  }
  if (format !== undefined && format !== 'yaml' && format !== 'toml' && format !== 'object')
    throw new UsageError(
      `--flatten is for JSON objects, YAML and TOML, not for the format ${format}: leave it out`,
    );
  return { path, format, separator: args.text('key-separator') ?? '/', document };
}

async function addFromDump(
  { path, ...options }: FileOptions,
  target: ImportTarget,
  writer: RecordReceiver,
): Promise<void> {
  const file = await openKeyFile(path, { ...options, warn: notice });
  if (file.isRepeatable) return addChecked(file.records, target, writer);
  try {
    for await (const record of validateRecords(file.records(), target)) await writer.add(record);
  } catch (error) {
    // A pipe had no first pass, so a bad record shows only here. In a line-based format, the lines
    // before the bad one are still written.
    if (file.isLineBased()) await writer.flush?.();
    throw error;
  }
}

async function addByKeyColumn(
  { path, format, document }: FileOptions,
  options: RecordOptions,
  target: ImportTarget,
  writer: RecordReceiver,
): Promise<void> {
  const add = async (source: Source) =>
    addChecked(await keyedRecords(source, options), target, writer);
  return format === 'yaml'
    ? add((await readYamlFile(path, document)).source)
    : withSource(path, add);
}

async function addChecked(
  records: Records,
  target: ImportTarget,
  writer: RecordReceiver,
): Promise<void> {
  // The first pass only validates, so that a bad record stops the import before any write.
  for await (const _ of validateRecords(records(), target));
  for await (const record of validateRecords(records(), target)) await writer.add(record);
}

/**
 * Returns the options for importing CSV rows or JSON objects by `--key-column`. Without that
 * option, returns undefined: the file then lists keys with their values.
 */
function recordOptionsOf(args: Arguments): RecordOptions | undefined {
  const keyColumn = args.text('key-column');
  const csvOption = Object.keys(CSV_RECORD_OPTIONS).find((option) => args.has(option));
  if (keyColumn === undefined) {
    if (csvOption === 'encoding')
      throw new UsageError('--encoding needs --key-column, for CSV. Save other files as UTF-8');
    if (csvOption !== undefined) throw new UsageError(`--${csvOption} needs --key-column`);
    if (args.text('format') === 'csv')
      throw new UsageError('CSV needs --key-column in place of --format');
    return undefined;
  }
  return {
    ...csvOptionsOf(args),
    keyColumn,
    csvOption,
    columns: args.text('columns')?.split(','),
    textColumns: args.all('text-columns').flatMap((names) => names.split(',')),
    numberColumns: args.all('number-columns').flatMap((names) => names.split(',')),
    header: headerOf(args),
    firstColumn: args.text('first-column'),
    keepsAllRows: args.has('all-rows'),
    missing: args.all('missing'),
    units: args.all('unit'),
  };
}

function headerOf(args: Arguments): readonly string[] | undefined {
  const names = args
    .text('header')
    ?.split(',')
    .map((name) => name.trim());
  if (names === undefined || !names.includes('')) return names;
  throw new UsageError(
    '--header has an empty name: name every column, and choose among them with --columns',
  );
}

export const transferCommands: readonly ClientCommand[] = [exportKeys, withEtcdSource(importKeys)];
