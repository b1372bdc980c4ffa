/** Commands that read or write one key, or several keys at once. */
import {
  type Arguments,
  conflictingOptionsError,
  type Options,
  UsageError,
  parseWholeNumber,
} from '@kvstore/config';
import { JSON_TYPE, plural } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import type { Entry, PutOptions, WriteConditions } from '@kvstore/client';
import { checkDeletedPrefix } from '@kvstore/client/folders';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import { isLiteral, LITERAL_OPTION } from '../literal-option.ts';
import { MESSAGE_OPTION, messageOf } from '../message-option.ts';
import type { Row } from '../output.ts';
import { failAfter, throwIfAnyFailed } from '../partial-failure.ts';
import { READ_POINT_OPTIONS, readPointOf } from '../read-point.ts';
import { CONSISTENCY_OPTION, durationOf } from '../session.ts';
import { validatedJson, decompressedStream, readValue, VALUE_HELP } from '../values.ts';
import { putTyped, type TypedValue, withKeptType } from './kept-type.ts';

const VERSION_CONDITIONS: Options = {
  'if-revision': { value: 'N', text: 'only if the key was last written at this revision' },
  'if-version': { value: 'N', text: 'only if the key has this version; 0: it does not exist' },
};
const CONDITIONS: Options = {
  ...VERSION_CONDITIONS,
  'if-exists': { text: 'only if the key exists' },
};

function conditionsOf(given: Arguments): WriteConditions {
  const [ifRevision, ifVersion] = [given.number('if-revision'), given.number('if-version')];
  if (ifRevision === 0 && given.has('if-exists'))
    throw conflictingOptionsError('--if-revision 0', '--if-exists');
  return {
    ...(ifRevision !== undefined && { ifRevision }),
    ...(ifVersion !== undefined && { ifVersion }),
    ...(given.has('if-exists') && { ifExists: true }),
    ...(given.has('if-absent') && { ifRevision: 0 }),
  };
}

const keyNotFoundError = (keys: readonly string[]): CommandError =>
  new CommandError(`there is no key ${keys.join(', ')}`, ExitCode.unmet, 'KEY_NOT_FOUND');

const get: ClientCommand = {
  name: 'get',
  mustFinish: false,
  usage: 'KEY…',
  operations: ['Get', 'BatchGet'],
  summary: 'Prints the value of a key',
  details:
    'The bytes are printed unchanged; only a terminal gets a trailing newline. Several keys, or the keys below a prefix, are printed as a table.',
  options: {
    prefix: { text: 'KEY is a prefix: all keys that begin with it' },
    ...READ_POINT_OPTIONS,
    ...CONSISTENCY_OPTION,
  },
  wordsAllowedEmpty: (given) => (given.has('prefix') ? ['KEY'] : []),
  async run({ kv, output }, given) {
    const options = readPointOf(given);
    if (given.has('prefix')) {
      for (const prefix of given.words) {
        const entries = kv.list(prefix, { ...options, omitLarge: true });
        await output.streamRows(entries, (entry) => rowOf(entry, output));
      }
      return;
    }
    // JSON output includes large values, because the keys were requested by name. Other output
    // omits them here: a table shows only their size, and the value of a single key is streamed
    // below.
    const entries = await kv.getMany(given.words, { ...options, omitLarge: !output.isJson });
    const found = entries.filter((entry) => entry !== undefined);
    const [first] = found;
    if (given.words.length === 1 && first && !output.isJson) {
      // Two kinds of value cannot be printed straight from the reply: a large value, which the
      // reply omits, and a compressed value, which must be decoded. `decompressedStream` streams both
      // kinds.
      const isPrintableAsIs = first.hasValue && first.contentEncoding === undefined;
      await (isPrintableAsIs
        ? output.printValue(first.bytes())
        : output.printValueInParts(decompressedStream(first)));
    } else await output.printRows(found.map((entry) => rowOf(entry, output)));
    const absent = given.words.filter((_key, i) => entries[i] === undefined);
    if (absent.length > 0) throw keyNotFoundError(absent);
  },
};

/** JSON output has the whole entry. A table has only the key and the value. */
export function rowOf(entry: Entry, { isJson }: { readonly isJson: boolean }): Row {
  return isJson ? { ...entry.toJSON() } : { key: entry.key, value: valueForTable(entry) };
}

/** The value as a table shows it: its text, or only its size if it is binary or the reply omitted it. */
export function valueForTable(entry: Entry): string {
  const isShown = entry.hasValue && entry.toJSON().encoding !== 'base64';
  return isShown ? entry.text() : `(${plural(entry.size, 'byte')})`;
}

const put: ClientCommand = {
  name: 'put',
  usage: 'KEY VALUE [KEY VALUE]…',
  operations: ['Put', 'BatchPut'],
  summary: 'Writes keys',
  details: `${VALUE_HELP} Several keys are written independently; use txn to write them atomically.`,
  options: {
    ttl: { value: 'DURATION', text: 'time to live: 30s, 15m, 24h, 7d; 0 never expires' },
    lease: { value: 'ID', text: 'the key expires with this lease' },
    tag: { value: 'NAME=TEXT', text: 'sets a tag on the key; may be repeated', isRepeatable: true },
    json: {
      text: 'the values are JSON: false, 5, \'"text"\', \'{"a":1}\'',
      excludes: ['content-type'],
    },
    'content-type': {
      value: 'TYPE',
      text: 'default: text/plain for text, otherwise application/octet-stream',
    },
    'if-absent': { text: 'only if the key does not exist', excludes: ['if-revision', 'if-exists'] },
    ...CONDITIONS,
    ...MESSAGE_OPTION,
  },
  wordsAllowedEmpty: () => ['VALUE'],
  async run({ kv, output }, given) {
    const { words } = given;
    if (words.length % 2 === 1) throw new UsageError(`${words.at(-1)} has no value`);
    if (words.filter((word, i) => word === '-' && i % 2 === 1).length > 1) {
      throw new UsageError('only one value can come from standard input');
    }
    const options = putOptionsOf(given);
    const keys = words.filter((_word, i) => i % 2 === 0);
    const values = await Promise.all(
      keys.map(async (key, i): Promise<TypedValue> => {
        const value = await readValue(words[2 * i + 1] as string);
        const type = options.contentType;
        if (type === undefined) return withKeptType(kv, key, value);
        return {
          value: given.has('json') ? validatedJson(value, `the value of ${key}`) : value,
          type,
        };
      }),
    );
    // The keys whose values look like JSON but were written without a content type. The writes
    // below collect them, so that one hint about --json is printed for all of them.
    const jsonLikeKeys: string[] = [];
    const written = await Promise.allSettled(
      keys.map(async (key, i): Promise<Row> => {
        const { value, type } = values[i] as TypedValue;
        const result = await putTyped(kv, key, { value, type }, options);
        if (type === undefined && looksLikeJson(value)) jsonLikeKeys.push(key);
        return { key, version: result.version, revision: result.revision };
      }),
    );
    if (jsonLikeKeys.length > 0) {
      notice(
        `hint: ${jsonLikeKeys[0]} looks like JSON, but programs will read it as text or bytes. Write JSON with --json, and text with --content-type text/plain`,
      );
    }
    // The writes are independent, so print those that succeeded before reporting the others.
    const succeeded = written.filter((each) => each.status === 'fulfilled');
    await output.printRows(succeeded.map(({ value }) => value));
    throwIfAnyFailed(keys, written);
  },
};

function putOptionsOf(given: Arguments): PutOptions {
  const ttl = given.text('ttl');
  const lease = given.number('lease', 1);
  const type = given.has('json') ? JSON_TYPE : given.text('content-type');
  return {
    ...conditionsOf(given),
    ...messageOf(given),
    ...(ttl !== undefined && { ttl: durationOf(ttl) }),
    ...(lease !== undefined && { lease }),
    ...(given.has('tag') && { tags: tagsOf(given.all('tag')) }),
    ...(type !== undefined && { contentType: type }),
  };
}

/**
 * Whether the value is a JSON array, object, `true`, `false` or `null`. Numbers do not count,
 * because counters and settings are usually stored as text.
 */
function looksLikeJson(value: string | Uint8Array): boolean {
  try {
    return /^[[{tfn]/.test(validatedJson(value, 'the value'));
  } catch (error) {
    if (error instanceof UsageError) return false;
    throw error;
  }
}

function tagsOf(texts: readonly string[]): Record<string, string> {
  const tags = new Map<string, string>();
  for (const text of texts) {
    const end = text.indexOf('=');
    if (end < 1) throw new UsageError(`a tag is NAME=TEXT, not ${JSON.stringify(text)}`);
    const [name, value] = [text.slice(0, end), text.slice(end + 1)];
    if (tags.has(name) && tags.get(name) !== value) {
      throw new UsageError(`the tag ${name} is given twice, with different values`);
    }
    tags.set(name, value);
  }
  return Object.fromEntries(tags);
}

const patch: ClientCommand = {
  name: 'patch',
  usage: 'KEY JSON',
  operations: ['Patch'],
  summary: 'Changes members of a JSON value',
  details:
    'JSON is a merge patch (RFC 7396), - for standard input or @FILE. Objects are merged, and null removes a member. Example:\n' +
    `kvstore patch users/1 '{"theme": "dark", "trial": null}'`,
  options: { ...VERSION_CONDITIONS, ...MESSAGE_OPTION },
  async run({ kv, output }, given) {
    const [key = '', word = ''] = given.words;
    const [ifRevision, ifVersion] = [given.number('if-revision', 1), given.number('if-version')];
    const request = {
      key,
      patch: validatedJson(await readValue(word, 'the patch'), 'the patch'),
      ...messageOf(given),
      ...((ifRevision ?? ifVersion) !== undefined && {
        conditions: {
          ...(ifRevision !== undefined && { mod_revision_in: [ifRevision] }),
          ...(ifVersion !== undefined && { version: ifVersion }),
        },
      }),
    };
    const { version, revision } = await kv.call('Patch', request);
    await output.printRows([{ key, version, revision }]);
  },
};

const del: ClientCommand = {
  name: 'del',
  usage: 'KEY…',
  operations: ['Delete', 'BatchDelete', 'DeleteRange'],
  summary: 'Deletes keys',
  details: 'A missing key is not an error, unless --strict is given.',
  options: {
    prefix: {
      text: 'KEY is a prefix: all keys that begin with it',
      excludes: ['strict', ...Object.keys(CONDITIONS)],
    },
    ...LITERAL_OPTION,
    strict: { text: 'a missing key is an error' },
    ...CONDITIONS,
    ...MESSAGE_OPTION,
  },
  async run({ kv, output }, given) {
    const isSettled = isLiteral(given, 'prefix');
    if (given.has('prefix')) {
      if (!isSettled) for (const prefix of given.words) await checkDeletedPrefix(kv, prefix);
      for (const [i, prefix] of given.words.entries()) {
        const deleted = await kv
          .deleteRange({ prefix }, messageOf(given))
          .catch((error: unknown) => {
            if (i === 0) throw error;
            return failAfter(`the prefixes before ${prefix} were deleted`, error);
          });
        await output.printRows([{ prefix, deleted }]);
      }
      return;
    }
    const options = { ...conditionsOf(given), ...messageOf(given) };
    const results = await Promise.allSettled(
      given.words.map(async (key) => ({ key, existed: await kv.delete(key, options) })),
    );
    const rows = results.filter((each) => each.status === 'fulfilled').map(({ value }) => value);
    await output.printRows(rows);
    throwIfAnyFailed(given.words, results);
    const absent = rows.filter(({ existed }) => !existed).map(({ key }) => key);
    if (given.has('strict') && absent.length > 0) throw keyNotFoundError(absent);
  },
};

const incr: ClientCommand = {
  name: 'incr',
  usage: 'KEY [BY]',
  operations: [],
  summary: 'Adds to an integer, and prints the sum',
  details: 'A missing key counts as 0. BY is 1 by default, and may be negative.',
  options: {
    ttl: { value: 'DURATION', text: 'time to live of the key, if this command creates it' },
    ...MESSAGE_OPTION,
  },
  async run({ kv, output }, given) {
    const [key = '', by = '1'] = given.words;
    const ttl = given.text('ttl');
    const options = { ...(ttl !== undefined && { ttl: durationOf(ttl) }), ...messageOf(given) };
    const sum = await kv.increment(key, parseWholeNumber(by, 'BY'), options);
    await (output.isJson ? output.printJson({ key, value: sum }) : output.write(`${sum}\n`));
  },
};

const ttl: ClientCommand = {
  name: 'ttl',
  usage: 'KEY [DURATION]',
  operations: ['SetTtl'],
  summary: 'Shows or changes when a key expires',
  details:
    'DURATION counts from now. The value none removes the expiry. Either detaches the key from its lease.',
  options: MESSAGE_OPTION,
  async run({ kv, output }, given) {
    const [key = '', duration] = given.words;
    if (duration === undefined && given.has('message'))
      throw new UsageError('--message needs a DURATION, because without one nothing is written');
    if (duration !== undefined) {
      const exists = await kv.expire(
        key,
        duration === 'none' ? null : durationOf(duration),
        messageOf(given),
      );
      if (!exists) throw keyNotFoundError([key]);
    }
    const entry = await kv.get(key).catch((error: unknown) => {
      if (duration === undefined) throw error;
      return failAfter('the time to live was changed, but cannot be shown', error);
    });
    if (entry === undefined) throw keyNotFoundError([key]);
    const { expires_at, lease } = entry.toJSON();
    await output.printRows([{ key, expires_at: expires_at ?? 'never', ...(lease && { lease }) }]);
  },
};

export const keyCommands: readonly ClientCommand[] = [get, put, patch, del, incr, ttl];
