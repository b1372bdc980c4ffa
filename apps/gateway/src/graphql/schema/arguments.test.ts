/**
 * A resolver copies each argument to the request field of the same name. An argument without such
 * a field would be ignored silently.
 */
import {
  type FieldSchema,
  type MessageSchema,
  type OperationName,
  operationOf,
  streamOf,
} from '@kvstore/api';
import {
  assertInputObjectType,
  buildSchema,
  getNamedType,
  getNullableType,
  type GraphQLArgument,
  type GraphQLInputField,
  isEnumType,
  isInputObjectType,
  isListType,
} from 'graphql';
import { protoName } from '../messages.ts';
import { SCHEMA } from '../schema.ts';

/** The fields that are not named like their operation. */
const OPERATIONS: Readonly<Record<string, OperationName>> = {
  key: 'Get',
  node: 'Get',
  keys: 'List',
  index: 'IndexQuery',
  findOne: 'IndexQuery',
  series: 'SeriesGet',
  lease: 'LeaseGet',
  findLease: 'LeaseGet',
  lock: 'LockGet',
  findLock: 'LockGet',
  schema: 'SchemaGet',
  findSchema: 'SchemaGet',
  schemas: 'SchemaList',
  whoami: 'WhoAmI',
};

/** The arguments that a resolver converts, each with the request field that it sets. */
const CONVERTED: Readonly<Record<string, string>> = {
  first: 'limit',
  after: 'cursor',
  present: 'cursor',
  text: 'value',
  json: 'value',
  removeTtl: 'ttl_seconds',
  'node.id': 'key',
  'findOne.index': 'name',
};

/** The types of the proto that each scalar can fill. A `JSON` argument arrives as its text. */
const SCALARS: Readonly<Record<string, readonly FieldSchema['type'][]>> = {
  String: ['text'],
  JSON: ['text'],
  Bytes: ['bytes'],
  Boolean: ['bool'],
  Int: ['uint32', 'uint64'],
  BigInt: ['uint32', 'uint64', 'int64'],
  Float: ['double'],
};

const schema = buildSchema(SCHEMA);
const fields = [schema.getQueryType(), schema.getMutationType(), schema.getSubscriptionType()]
  .flatMap((root) => Object.values(root?.getFields() ?? {}))
  .map(({ name, args }) => ({ name, args }));

test.each(fields)('each argument of $name has its field in the proto', ({ name, args }) => {
  const input = args.find((each) => each.name === 'input');
  expect([...mismatches(name, input ? membersOf(input) : args, requestFor(name))]).toEqual([]);
});

test.each([
  ['prefx: String', 'keys.prefx has no field in ListRequest'],
  ['prefix: Int', 'keys.prefix does not fit its field in ListRequest'],
  ['prefix: [String]', 'keys.prefix does not fit its field in ListRequest'],
  ['consistency: Level', 'keys.consistency does not fit its field in ListRequest'],
])('the argument %s would be reported', (argument, mismatch) => {
  const wrong = buildSchema(`enum Level { STRONG } type Query { keys(${argument}): Int }`);
  const args = wrong.getQueryType()?.getFields()['keys']?.args ?? [];
  expect([...mismatches('keys', args, requestFor('keys'))]).toEqual([mismatch]);
});

type Argument = GraphQLArgument | GraphQLInputField;

function requestFor(field: string): MessageSchema {
  if (field === 'watch') return streamOf('Watch').request;
  const capitalized = field.replace(/^./, (letter) => letter.toUpperCase());
  return operationOf(OPERATIONS[field] ?? (capitalized as OperationName)).request;
}

function membersOf({ type }: Argument): readonly Argument[] {
  return Object.values(assertInputObjectType(getNamedType(type)).getFields());
}

function* mismatches(
  parent: string,
  args: readonly Argument[],
  message: MessageSchema,
): Generator<string> {
  for (const argument of args) {
    const path = `${parent}.${argument.name}`;
    // The compiler checks `operationOf`, which builds a list of other conditions from this input.
    if (getNamedType(argument.type).name === 'OperationConditionsInput') continue;
    const field = message.byName.get(protoName(argument.name));
    if (field === undefined) {
      const target = CONVERTED[path] ?? CONVERTED[argument.name] ?? '';
      if (!message.byName.has(target)) yield `${path} has no field in ${message.name}`;
    } else if (!fits(argument, field)) {
      yield `${path} does not fit its field in ${message.name}`;
    } else if (typeof field.type === 'object' && field.type.is === 'message') {
      yield* mismatches(path, membersOf(argument), field.type);
    }
  }
}

function fits(argument: Argument, { type, rule }: FieldSchema): boolean {
  if (rule === 'map') return String(argument.type) === '[TagInput!]';
  if (isListType(getNullableType(argument.type)) !== (rule === 'list')) return false;
  const named = getNamedType(argument.type);
  if (typeof type === 'string') return SCALARS[named.name]?.includes(type) ?? false;
  if (type.is === 'message') return isInputObjectType(named);
  return isEnumType(named) && named.getValues().every(({ name }) => type.numbers.has(name));
}
