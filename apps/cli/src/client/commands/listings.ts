/** Commands that list keys, and their history. */
import type { KvClient, ReplyOf, RequestOf } from '@kvstore/client';
import { conflictingOptionsError, UsageError } from '@kvstore/config';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { printFolderHistory } from '../folders/folder-history.ts';
import type { Row } from '../output.ts';
import { READ_POINT_OPTIONS, readPointOf } from '../read-point.ts';
import { CONSISTENCY_OPTION } from '../session.ts';
import { valueForTable } from './keys.ts';

const ls: ClientCommand = {
  name: 'ls',
  usage: '[PREFIX]',
  operations: ['List'],
  summary: 'Lists keys in byte order, at one revision',
  options: {
    long: {
      short: 'l',
      text: 'also prints the value, version, revision and expiry',
      excludes: ['folders'],
    },
    null: {
      short: '0',
      text: 'ends each key with NUL instead of a line break, for xargs -0',
      excludes: ['long', 'count'],
    },
    folders: { text: 'keys with a / after PREFIX are listed once, as a folder' },
    start: {
      value: 'KEY',
      text: 'starts at this key; empty: from the first key',
      mayBeEmpty: true,
    },
    end: { value: 'KEY', text: 'stops before this key' },
    limit: { value: 'N', text: 'maximum number of keys' },
    reverse: { text: 'lists in descending order' },
    count: {
      text: 'prints only the number of keys',
      excludes: ['long', 'folders', 'limit', 'reverse'],
    },
    ...READ_POINT_OPTIONS,
    ...CONSISTENCY_OPTION,
  },
  wordsAllowedEmpty: () => ['PREFIX'],
  async run({ kv, output }, given) {
    if (given.has('null') && output.isJson) throw conflictingOptionsError('--null', '-o json');
    const separator = given.has('null') ? '\0' : '\n';
    const [prefix = ''] = given.words;
    const [start, end] = [given.text('start'), given.text('end')];
    const range = {
      prefix,
      ...(start !== undefined && { start }),
      ...(end !== undefined && { end }),
    };
    const [point, limit] = [readPointOf(given), given.number('limit')];
    const options = {
      ...point,
      ...(limit !== undefined && { limit }),
      reverse: given.has('reverse'),
      omitLarge: true,
    };
    if (given.has('count')) {
      const count = await kv.count(range, point);
      await (output.isJson ? output.printJson({ count }) : output.write(`${count}\n`));
    } else if (given.has('folders')) {
      // `omitLarge` (do not read large values) is an option of the client library. `listFolder` sends a
      // raw `List` request, which has no such field.
      const { omitLarge: _, ...fields } = options;
      const names = listFolder(kv, { ...range, ...fields });
      await (output.isJson
        ? output.streamRows(names, (key) => ({ key }))
        : output.printKeys(names, separator));
    } else if (output.isJson) {
      await output.streamRows(kv.list(range, options), (entry) => ({ ...entry.toJSON() }));
    } else if (given.has('long')) {
      await output.streamRows(kv.list(range, options), (entry): Row => {
        const { version, mod_revision: revision, expires_at = '' } = entry.toJSON();
        return { key: entry.key, value: valueForTable(entry), version, revision, expires_at };
      });
    } else await output.printKeys(kv.keys(range, options), separator);
  },
};

/** Lists one folder: yields its keys and subfolders in order. A subfolder's name ends with `/`. */
export async function* listFolder(
  kv: KvClient,
  { limit = Infinity, ...request }: RequestOf<'List'>,
): AsyncGenerator<string, void> {
  let remaining = limit;
  let cursor: string | undefined = '';
  while (cursor !== undefined && remaining > 0) {
    const page = { ...request, delimiter: '/', keys_only: true, limit: Math.min(limit, 1_000) };
    const reply: ReplyOf<'List'> = await kv.call('List', { ...page, cursor });
    const { entries = [], prefixes = [] } = reply;
    const names = [...entries.map(({ key = '' }) => key), ...prefixes].sort(compareUtf8);
    if (request.reverse === true) names.reverse();
    yield* names.slice(0, remaining);
    remaining -= names.length;
    cursor = reply.next_cursor;
  }
}

/** Compares in the store's order. JavaScript's own order, by UTF-16, differs for characters such as emoji. */
function compareUtf8(a: string, b: string): number {
  return Buffer.compare(Buffer.from(a), Buffer.from(b));
}

const history: ClientCommand = {
  name: 'history',
  usage: 'KEY',
  operations: ['History', 'Revisions'],
  summary: 'Lists the versions of a key, or the revisions of a prefix, newest first',
  options: {
    prefix: {
      text: 'KEY is a prefix: lists its revisions, each with its author, message and keys',
    },
    patch: { text: 'with --prefix: also shows how the values changed' },
    limit: { value: 'N', text: 'with --prefix: at most this many revisions' },
    ...CONSISTENCY_OPTION,
  },
  wordsAllowedEmpty: (given) => (given.has('prefix') ? ['KEY'] : []),
  async run(session, given) {
    const { kv, output } = session;
    const [key = ''] = given.words;
    if (given.has('prefix')) {
      const limit = given.number('limit', 1) ?? Infinity;
      return printFolderHistory(session, key, { limit, showsValues: given.has('patch') });
    }
    for (const option of ['patch', 'limit'])
      if (given.has(option)) throw new UsageError(`--${option} needs --prefix`);
    let hasVersions = false;
    await output.streamRows(kv.history(key, { omitLarge: true }), (entry): Row => {
      hasVersions = true;
      const json = entry.toJSON();
      if (output.isJson) return { ...json };
      const { mod_revision: revision, updated_at: time, removed, version = '' } = json;
      const value = removed === undefined ? valueForTable(entry) : '';
      const { author = '', message = '' } = json;
      return { revision, time, author, what: removed ?? 'put', version, value, message };
    });
    if (!hasVersions) notice('the history has no such key. For the keys below it, add --prefix');
  },
};

export const listingCommands: readonly ClientCommand[] = [ls, history];
