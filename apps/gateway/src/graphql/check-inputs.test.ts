/** A mutation with a misspelled member, or a guard or bound without a value, writes nothing. */
import 'reflect-metadata';
import { readFileSync } from 'node:fs';
import { type Mark, type MessageSchema, type OperationName, operationOf } from '@kvstore/api';
import {
  assertInputObjectType,
  buildSchema,
  getNamedType,
  type GraphQLInputField,
  type GraphQLType,
  isEnumType,
  isInputObjectType,
  isRequiredInputField,
} from 'graphql';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { ask } from '../../test-support/graphql-client.ts';
import { protoName } from './messages.ts';

const gateway = gatewayForAllTests();
const mutations = buildSchema(readFileSync('schema.graphql', 'utf8'))
  .getMutationType()!
  .getFields();

/** Runs the field after a valid put. Returns the error if the whole document was refused. */
async function refusalOf(field: string, type?: string, v?: unknown): Promise<string | undefined> {
  const before = gateway.client.lastWrite;
  const document = `mutation ${type ? `($v: ${type})` : ''} {
    first: put(input: {key: "first", text: ""}) { key }
    ${field} { __typename }
  }`;
  const { code, errors } = await ask(gateway, document, { v });
  if (gateway.client.lastWrite !== before) return undefined;
  expect(code).toBe('INVALID_ARGUMENT');
  return errors.map(({ message }) => message).join('\n');
}

/** Each member of an input, at any depth, as GraphQL text in which it has a further letter. */
function misspellings(type: GraphQLType): [name: string, text: string][] {
  const input = getNamedType(type);
  if (!isInputObjectType(input)) return [];
  return Object.values(input.getFields()).flatMap(({ name, type: inner }) => [
    [`${name}x`, `{${name}x: 1}`] as [string, string],
    ...misspellings(inner).map(([wrong, text]): [string, string] => [wrong, `{${name}: ${text}}`]),
  ]);
}

test.each(Object.values(mutations))('$name refuses each misspelled member', async (field) => {
  for (const [wrong, input] of misspellings(field.args[0]!.type))
    expect(await refusalOf(`${field.name}(input: ${input})`)).toContain(`unknown field "${wrong}"`);
});

const SAMPLES: Readonly<Record<string, string>> = {
  String: '"a"',
  JSON: '{}',
  Boolean: 'true',
  Bytes: '"AA=="',
};

/** A literal of the type. An input has its required members, and `members`. */
function literalOf(type: GraphQLType, members: Readonly<Record<string, string>> = {}): string {
  const named = getNamedType(type);
  if (isEnumType(named)) return named.getValues()[0]!.name;
  if (!isInputObjectType(named)) return SAMPLES[named.name] ?? '1';
  const required = Object.values(named.getFields()).filter(isRequiredInputField);
  const all = {
    ...Object.fromEntries(required.map(({ name, type: inner }) => [name, literalOf(inner)])),
    ...(named.name === 'CompareInput' && { number: '1' }),
    ...members,
  };
  return `{${Object.entries(all)
    .map((member) => member.join(': '))
    .join(', ')}}`;
}

interface Marked {
  readonly member: GraphQLInputField;
  readonly mark: Mark;
  readonly inputWith: (literal: string) => string;
}

/** The members of an input, at any depth, whose field in the proto has a mark. */
function markedMembers(type: GraphQLType, message: MessageSchema): readonly Marked[] {
  const members = Object.values(assertInputObjectType(getNamedType(type)).getFields());
  return members.flatMap((member) => {
    const field = message.byName.get(protoName(member.name));
    const mark = message.name === 'OperationCondition' ? 'GUARD_MAY_BE_EMPTY' : field?.mark;
    const inputWith = (literal: string) => literalOf(type, { [member.name]: literal });
    const inner =
      typeof field?.type === 'object' && field.type.is === 'message'
        ? markedMembers(member.type, field.type)
        : [];
    return [
      ...(mark === undefined ? [] : [{ member, mark, inputWith }]),
      ...inner.map((each) => ({
        ...each,
        inputWith: (literal: string) => inputWith(each.inputWith(literal)),
      })),
    ];
  });
}

const EMPTY_LITERALS: Readonly<Record<string, string>> = {
  String: '""',
  ConditionsInput: '{}',
  '[BigInt!]': '[]',
};

test.each(Object.values(mutations))('no blank member widens $name', async ({ name, args }) => {
  const operation = name.replace(/^./, (letter) => letter.toUpperCase()) as OperationName;
  for (const { member, mark, inputWith } of markedMembers(
    args[0]!.type,
    operationOf(operation).request,
  )) {
    const type = String(member.type);
    const refusalFor = (literal: string, ...variable: [type?: string, value?: unknown]) =>
      refusalOf(`${name}(input: ${inputWith(literal)})`, ...variable);
    if (/GUARD|BOUND/.test(mark)) {
      for (const value of [undefined, null])
        expect(await refusalFor('$v', type, value)).toContain(`.${member.name} is unset`);
    }
    if (/BOUND/.test(mark)) expect(await refusalFor('null')).toContain(`.${member.name} is null`);
    if (mark !== 'GUARD_MAY_BE_EMPTY' && type in EMPTY_LITERALS)
      expect(await refusalFor(EMPTY_LITERALS[type]!)).toContain(`.${member.name} is empty`);
    if (mark === 'EXPIRY') expect(await refusalFor('0')).toContain(`.${member.name} is 0`);
  }
});

const DELETE = 'type: DELETE, key: "a"';

test.each([
  'delete(input: {key: "a", conditions: {exists: null, version: null}})',
  `transaction(input: {operations: {${DELETE}, conditions: {text: null}}})`,
  'transaction(input: {operations: {type: ADD, key: "n", by: null}})',
  'transaction(input: {compare: {key: "a", target: VERSION, number: null}})',
  'deleteRange(input: {prefix: null, start: null, end: "logs/2027"})',
  'seriesDelete(input: {name: "s", from: "0", to: null})',
  'seriesDelete(input: {name: "s", from: "0", namespace: null})',
  'seriesDelete(input: {name: "s", from: null, to: "2027-01-01T00:00:00Z"})',
])('the null in %s is refused', async (field) => {
  expect(await refusalOf(field)).toMatch(/^Nothing was written. In \w+, input\./);
});

test.each([
  'delete(input: {key: "a", namespace: null, conditions: null})',
  'delete(input: {key: "a", conditions: {exists: false, version: 0, modRevisionIn: null, modRevisionNotIn: []}})',
  `transaction(input: {operations: {${DELETE}, conditions: {text: "", version: null}}})`,
  `transaction(input: {success: {${DELETE}}, compare: [], ifUnchanged: null})`,
  'transaction(input: {operations: {type: ADD, key: "n", by: 0}})',
  'deleteRange(input: {prefix: "logs/", start: null, end: null, message: null})',
  'deleteRange(input: {prefix: null, start: "logs/1", end: "logs/2"})',
  'schemaDelete(input: {prefix: ""})',
])('%s has one meaning, and runs', async (field) => {
  expect(await refusalOf(field)).toBeUndefined();
});

test.each([
  [{ start: 'z/2', end: null }, 'end'],
  [{ prefix: null, start: 'z/2' }, 'prefix'],
  [{ prefix: 'z/', start: 'z/2', end: null }, 'end'],
  [{ prefix: 'z/', start: null, end: 'z/5' }, 'start'],
  [{ prefix: 'z/', namespace: null }, 'namespace'],
])('deleteRange refuses the variable %j', async (input, member) => {
  expect(await refusalOf('deleteRange(input: $v)', 'DeleteRangeInput!', input)).toContain(
    `input.${member} is null`,
  );
});

test.each(['', ', ttlSeconds: 1, removeTtl: true', ', removeTtl: false'])(
  'setTtl refuses {key%s}',
  async (members) => {
    const { errors } = await ask(
      gateway,
      `mutation { setTtl(input: {key: "first"${members}}) { key } }`,
    );
    expect(errors[0]?.message).toMatch(/ttlSeconds,? or removeTtl/);
  },
);

test('a query refuses an empty namespace', async () => {
  const { errors } = await ask(gateway, '{ keys(namespace: "") { revision } }');
  expect(errors[0]?.message).toContain('namespace is empty');
});

test.each([
  ['DeleteInput!', 'delete(input: $v)', { key: 'a', conditions: {} }, { key: 'a' }, 'conditions'],
  ['String', 'deleteRange(input: {prefix: "a", end: $v})', '', 'ab', 'end'],
  ['String', 'deleteRange(input: {prefix: $v, end: "b"})', '', 'a', 'prefix'],
  ['JSON!', 'patch(input: {key: "a", patch: $v})', '{"a":1}', { a: 1 }, 'patch'],
  ['JSON!', 'patch(input: {key: "a", patch: $v})', [{ op: 'add' }], {}, 'patch'],
  ['JSON!', 'patch(input: {key: "a", patch: $v})', 5, { a: [5] }, 'patch'],
  ['JSON!', 'put(input: {key: "a", json: $v})', '{"a":1}', '[draft]', 'json'],
])('with a %s, %s refuses %j but not %j', async (type, field, wrong, right, place) => {
  expect(await refusalOf(field, type, wrong)).toContain(`input.${place} `);
  expect(await refusalOf(field, type, right)).toBeUndefined();
});

test.each(['[1]', 'true', '5'])('the literal %s is refused as a patch', async (literal) => {
  const field = `patch(input: {key: "a", patch: ${literal}, ttlSeconds: $v})`;
  expect(await refusalOf(field, 'BigInt', 1)).toContain('input.patch is not an object');
});

test('a patch may have a member that is named jsonText', async () => {
  const field = 'patch(input: {key: "a", patch: {jsonText: "text"}, ttlSeconds: $v})';
  expect(await refusalOf(field, 'BigInt', 1)).toBeUndefined();
});

test('an optional setting whose variable is unset stays unset', async () => {
  const field = 'put(input: {key: "a", text: "", ttlSeconds: $v, lease: $v})';
  expect(await refusalOf(field, 'BigInt')).toBeUndefined();
});
