/**
 * Generates a CLI command for each API operation that has no hand-written command: `MemberAdd`
 * becomes `kvstore member add NODE`. Request fields that are required or appear in the REST path
 * become positional arguments, and the others become options, except those that the client sets
 * itself. The help text comes from the comments on the operation's declaration in `proto/`.
 */
import { enumChoices, type FieldSchema, type Operation, operationOf } from '@kvstore/api';
import type { OperationName } from '@kvstore/client';
import { type Option, UsageError, parseWholeNumber } from '@kvstore/config';
import { notice } from '../../terminal.ts';
import { type ClientCommand, apiCommentOf, type ApiOperation } from '../client-command.ts';
import type { Row } from '../output.ts';
import { secondsOf } from '../session.ts';
import { readObject, readValue } from '../values.ts';

/** Exceptions to the naming rule below. */
const IRREGULAR_NAMES: Partial<Record<ApiOperation, string>> = {
  LeaseKeepAlive: 'lease keep-alive',
  SetRetention: 'retention set',
  WhoAmI: 'whoami',
};

/** The last word of the operation is the verb: `ApiKeyCreate` is `api-key create`. */
export function commandNameOf(operation: ApiOperation): string {
  const words = operation.split(/(?=[A-Z])/).map((word) => word.toLowerCase());
  const verb = words.length > 1 ? words.pop() : undefined;
  return IRREGULAR_NAMES[operation] ?? [words.join('-'), verb].filter(Boolean).join(' ');
}

/** Fields that the client sets itself. */
const CLIENT_SET_FIELDS = ['namespace', 'idempotency_key', 'clear'];

export function generateCommand(name: OperationName): ClientCommand {
  const { request, routes } = operationOf(name) as Operation;
  const path = routes[0]?.path ?? '';
  const fields = request.fields.filter((field) => !CLIENT_SET_FIELDS.includes(field.name));
  const inPath = (field: FieldSchema): boolean => new RegExp(`\\{${field.name}\\W`).test(path);
  const isPositional = (field: FieldSchema): boolean => inPath(field) || field.rule === 'required';
  const positionalFields = [
    ...fields.filter(inPath),
    ...fields.filter((each) => !inPath(each) && isPositional(each)),
  ];
  const optionFields = fields.filter((field) => !isPositional(field));
  const details = positionalFields.flatMap((field) => {
    const text = apiCommentOf(`${request.name}.${field.name}`);
    return text === '' ? [] : `${placeholderOf(field)}: ${text}`;
  });
  return {
    name: commandNameOf(name),
    usage: positionalFields.map(placeholderOf).join(' '),
    operations: [name],
    ...(details.length > 0 && { details: details.join('\n') }),
    options: Object.fromEntries(
      optionFields.map((field) => [
        optionName(field),
        optionOf(field, apiCommentOf(`${request.name}.${field.name}`)),
      ]),
    ),
    async run(session, given) {
      // `runClientCommand` also lets `--namespace` through for a request with `only_namespace`. But
      // here that field is set by `--only-namespace`, so `--namespace` would be silently ignored.
      if (given.has('namespace') && !request.byName.has('namespace')) {
        throw new UsageError('--namespace has no effect here: use --only-namespace');
      }
      const requestFields: Record<string, unknown> = {};
      for (const [i, field] of positionalFields.entries()) {
        Object.assign(requestFields, await parseFieldValues(field, [given.words[i] ?? '']));
      }
      for (const field of optionFields) {
        const option = optionName(field);
        if (given.has(option))
          Object.assign(requestFields, await parseFieldValues(field, given.all(option)));
      }
      // Membership operations nest their result in `members`. Flatten it for printing, and show its
      // warning separately.
      const { members, ...reply } = (await session.kv.call(name, requestFields)) as Row;
      const { warning, ...memberFields } = (members ?? {}) as Row;
      await session.output.printDocument({ ...memberFields, ...reply });
      if (typeof warning === 'string') notice(warning);
    },
  };
}

const isDuration = ({ name }: FieldSchema): boolean => name.endsWith('_seconds');
const optionName = ({ name }: FieldSchema): string =>
  name.replace(/_seconds$/, '').replaceAll('_', '-');
const placeholderOf = (field: FieldSchema): string => optionName(field).toUpperCase();

function optionOf(field: FieldSchema, text: string): Option {
  if (field.type === 'bool') return { text };
  if (typeof field.type === 'object') {
    const choices = field.type.is === 'enum' ? enumChoices(field.type) : '';
    return {
      value: choices === '' ? 'JSON' : 'NAME',
      text: [text, choices].filter(Boolean).join(' '),
    };
  }
  return {
    value: isDuration(field) ? 'DURATION' : placeholderOf(field),
    text,
    isRepeatable: field.rule === 'list' && field.type === 'text',
    mayBeEmpty: field.type === 'bytes',
  };
}

/**
 * Converts the command-line values of a field to the JSON form of the API. Returns an object to
 * merge into the request, because binary data also sets `encoding`. A list of texts takes all
 * values, and any other field takes the last.
 */
async function parseFieldValues(field: FieldSchema, texts: readonly string[]): Promise<Row> {
  const { name, type, rule } = field;
  const [text = ''] = texts.slice(-1);
  if (type === 'bool') return { [name]: true };
  if (isDuration(field))
    return { [name]: text === 'none' ? 0 : secondsOf(text, placeholderOf(field)) };
  if (type === 'bytes') {
    const value = await readValue(text);
    if (typeof value === 'string') return { [name]: value };
    return { [name]: Buffer.from(value).toString('base64'), encoding: 'base64' };
  }
  if (rule === 'list' && type === 'text') return { [name]: texts };
  if (typeof type === 'object' && type.is === 'message')
    return { [name]: await readObject(text, placeholderOf(field)) };
  if (typeof type === 'object' || type === 'text') return { [name]: text };
  if (text === 'none' && field.mark === 'REMOVABLE') return { [name]: 0 };
  return { [name]: parseWholeNumber(text, placeholderOf(field)) };
}
