/** Schema commands. An empty prefix stands for the whole namespace. */
import type { ReplyOf } from '@kvstore/client';
import { parseExactJson } from '@kvstore/std';
import { CommandError } from '../../command-error.ts';
import { notice } from '../../terminal.ts';
import type { ClientCommand } from '../client-command.ts';
import { ExitCode } from '../exit-codes.ts';
import type { Session } from '../session.ts';
import { validatedJson, readValue, VALUE_HELP } from '../values.ts';

type Schema = NonNullable<ReplyOf<'SchemaGet'>['schema']>;

const SCHEMA_HELP =
  "SCHEMA is JSON Schema 2020-12 or draft 7: text, - for standard input, or @FILE. The PREFIX '' is the whole namespace.";
const COLUMNS = ['prefix', 'version', 'compatibility'];
const allowEmptyPrefix = (): readonly string[] => ['PREFIX'];

const set: ClientCommand = {
  name: 'schema set',
  usage: 'PREFIX SCHEMA',
  operations: ['SchemaSet'],
  summary: 'Sets the JSON Schema that values under a prefix must match',
  details: `Stored values are not changed: kvstore schema check lists those that do not match. ${SCHEMA_HELP}`,
  options: {
    compatibility: {
      value: 'RULE',
      text: 'backward, forward, full or none; also applies to later changes; default: the previous rule, initially backward',
    },
    force: { text: 'skips the comparison with the previous version, for this change only' },
    'if-version': {
      value: 'NUMBER',
      text: 'only if the schema has this version; 0: if there is none',
    },
  },
  wordsAllowedEmpty: allowEmptyPrefix,
  async run(session, given) {
    const [prefix = '', source = ''] = given.words;
    const [compatibility, version] = [given.text('compatibility'), given.number('if-version')];
    const { schema = {} } = await session.kv.call('SchemaSet', {
      prefix,
      schema: await readSchema(source),
      ...(compatibility !== undefined && { compatibility }),
      ...(version !== undefined && { if_version: version }),
      ...(given.has('force') && { force: true }),
    });
    await show(session, [schema]);
    warn(schema);
  },
};

const get: ClientCommand = {
  name: 'schema get',
  usage: 'PREFIX',
  operations: ['SchemaGet'],
  summary: 'Prints the JSON Schema of a prefix',
  details: 'With -o json, the version and the compatibility rule are printed too.',
  options: {
    version: { value: 'NUMBER', text: 'prints this version, which must be one of the last ten' },
  },
  wordsAllowedEmpty: allowEmptyPrefix,
  async run({ kv, output }, given) {
    const request = { prefix: given.words[0] ?? '', version: given.number('version') ?? 0 };
    const { schema = {} } = await kv.call('SchemaGet', request);
    if (output.isJson) return output.printJson(schema);
    await output.write(`${JSON.stringify(parseExactJson(schema.schema ?? ''), undefined, 2)}\n`);
  },
};

const list: ClientCommand = {
  name: 'schema list',
  usage: '',
  operations: ['SchemaList'],
  async run(session) {
    const { schemas = [] } = await session.kv.call('SchemaList', {});
    await show(session, schemas);
  },
};

const check: ClientCommand = {
  name: 'schema check',
  usage: 'PREFIX [SCHEMA]',
  operations: ['SchemaCheck'],
  summary: 'Lists the stored values that do not match the schema of a prefix, or a proposed one',
  details: `The exit code is 3 if any value does not match. ${SCHEMA_HELP}`,
  wordsAllowedEmpty: allowEmptyPrefix,
  async run({ kv, output }, given) {
    const [prefix = '', source] = given.words;
    const schema = source === undefined ? '' : await readSchema(source);
    let [checked, invalid, cursor] = [0, 0, ''];
    do {
      const { violations = [], ...page } = await kv.call('SchemaCheck', { prefix, schema, cursor });
      await output.printRows(
        violations.map((each) => ({ ...each })),
        ['key', 'detail'],
      );
      if (cursor === '') warn(page);
      checked += page.checked ?? 0;
      invalid += violations.length;
      cursor = page.next_cursor ?? '';
    } while (cursor !== '');
    notice(`values checked: ${checked}, not matching: ${invalid}`);
    if (invalid > 0) process.exitCode = ExitCode.unmet;
  },
};

const validate: ClientCommand = {
  name: 'schema validate',
  usage: 'KEY VALUE',
  operations: ['SchemaValidate', 'SchemaValidateBatch'],
  summary: 'Validates a value against the schemas of a key, without writing it',
  details: `The exit code is 3 if the value does not match, or if the key has no schema. ${VALUE_HELP}`,
  wordsAllowedEmpty: () => ['VALUE'],
  async run({ kv, output }, given) {
    const [key = '', source = ''] = given.words;
    const value = Buffer.from(await readValue(source)).toString('base64');
    const reply = await kv.call('SchemaValidate', { key, value, encoding: 'base64' });
    if (output.isJson) await output.printJson(reply);
    if (reply.has_schema !== true) {
      throw new CommandError(`no schema applies to ${key}`, ExitCode.unmet, 'KEY_NOT_FOUND');
    }
    const { detail } = reply.violation ?? {};
    if (detail !== undefined) throw new CommandError(detail, ExitCode.unmet, 'SCHEMA_VIOLATION');
  },
};

const remove: ClientCommand = {
  name: 'schema delete',
  usage: 'PREFIX',
  operations: ['SchemaDelete'],
  wordsAllowedEmpty: allowEmptyPrefix,
  async run({ kv, output }, given) {
    const { existed = false } = await kv.call('SchemaDelete', { prefix: given.words[0] ?? '' });
    await output.printDocument({ existed });
  },
};

export const schemaCommands: readonly ClientCommand[] = [set, get, list, check, validate, remove];

async function readSchema(word: string): Promise<string> {
  // `refusesLoss` rejects what `JSON.parse` would lose: duplicate member names, and numbers that it
  // would round. `keepsIntegers` still accepts integers of any length.
  return validatedJson(await readValue(word, 'the schema'), 'the schema', {
    refusesLoss: true,
    keepsIntegers: true,
  });
}

function warn({ warnings = [] }: Pick<Schema, 'warnings'>): void {
  for (const warning of warnings) notice(`warning: ${warning}`);
}

function show({ output }: Session, schemas: readonly Schema[]): Promise<void> {
  return output.printRows(
    schemas.map((each) => ({ ...each })),
    COLUMNS,
  );
}
