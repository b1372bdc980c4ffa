/** A mutation with a misspelled member, or a guard or bound without a value, writes nothing. */
import 'reflect-metadata';
import { readFileSync } from 'node:fs';
import { buildSchema, getNamedType, type GraphQLType, isInputObjectType } from 'graphql';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { ask } from '../../test-support/graphql-client.ts';

const gateway = new GatewayHarness();
const mutations = buildSchema(readFileSync('schema.graphql', 'utf8'))
  .getMutationType()!
  .getFields();

beforeAll(() => gateway.start());
afterAll(() => gateway.close());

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
    expect(await refusalOf(`${field.name}(input: ${input})`)).toContain(
      `"${wrong}" is not defined`,
    );
});

/** The type of the variable, its member, a value, and whether null is refused too. */
type Guard = readonly [type: string, member: string, value: unknown, refusesNull?: boolean];

const CONDITIONS: readonly Guard[] = [
  ['ConditionsInput', 'conditions: $v', { exists: true }],
  ['Boolean', 'conditions: {exists: $v}', false, true],
  ['BigInt', 'conditions: {version: $v}', 0, true],
  ['BigInt', 'conditions: {exists: true, version: $v}', 1],
  ['[BigInt!]', 'conditions: {modRevisionIn: $v}', [1], true],
  ['[BigInt!]', 'conditions: {modRevisionNotIn: $v}', [1], true],
];
const OPERANDS: readonly Guard[] = [
  ['String', 'text: $v', '', true],
  ['JSON', 'json: $v', 1, true],
  ['Bytes', 'value: $v', 'AA==', true],
];

/** `…` in a call stands for the member. */
const GUARDS: readonly (readonly [call: string, guards: readonly Guard[]])[] = [
  ['put(input: {key: "a", text: "{}", …})', CONDITIONS],
  ['patch(input: {key: "a", patch: {}, …})', CONDITIONS],
  ['setTtl(input: {key: "a", ttlSeconds: 9, …})', CONDITIONS],
  ['delete(input: {key: "a", …})', CONDITIONS],
  ['batchPut(input: {entries: [{key: "a", text: "", …}]})', [['BigInt', 'ifVersion: $v', 0]]],
  [
    'transaction(input: {operations: [{type: DELETE, key: "a", conditions: {…}}]})',
    [
      ['Boolean', 'exists: $v', false, true],
      ['BigInt', 'version: $v', 0, true],
      ['BigInt', 'modRevision: $v', 1, true],
      ...OPERANDS,
    ],
  ],
  ['transaction(input: {operations: {type: ADD, key: "n", …}})', [['BigInt', 'by: $v', 0, true]]],
  [
    'transaction(input: {success: {type: DELETE, key: "a"}, …})',
    [
      ['[CompareInput!]', 'compare: $v', []],
      ['BigInt', 'compare: {key: "a", target: VERSION, number: $v}', 0, true],
      ['CompareOp', 'compare: {key: "a", target: VERSION, number: 1, op: $v}', 'LESS'],
    ],
  ],
  ['transaction(input: {compare: [{key: "a", target: VALUE, …}]})', OPERANDS],
  [
    'deleteRange(input: {…})',
    [
      ['String', 'prefix: $v, end: "logs/2027"', 'logs/', true],
      ['String', 'start: $v, end: "logs/2027"', 'logs/', true],
      ['String', 'prefix: "logs/", start: $v', 'logs/1'],
      ['String', 'prefix: "logs/", end: $v', 'logs/1'],
    ],
  ],
  [
    'seriesDelete(input: {name: "s", …})',
    [
      ['String', 'from: $v, to: "2027-01-01T00:00:00Z"', '0', true],
      ['String', 'from: "0", to: $v', '2027-01-01T00:00:00Z'],
    ],
  ],
  [
    'schemaSet(input: {schema: "{}", …})',
    [
      ['Int', 'prefix: "s/", ifVersion: $v', 0],
      ['String', 'namespace: "other", prefix: $v', 's/'],
    ],
  ],
  ['schemaDelete(input: {…})', [['String', 'prefix: $v', 's/']]],
];

describe.each(GUARDS)('%s', (call, guards) => {
  test.each(guards.map((guard) => [guard[1], guard]))('%s needs its variable', async (_, guard) => {
    const [type, member, value, refusesNull = false] = guard;
    const field = call.replace('…', () => member);
    expect(await refusalOf(field, type)).toMatch(/^Nothing was written. In \w+, .*input\./);
    expect((await refusalOf(field, type, null)) !== undefined).toBe(refusesNull);
    expect(await refusalOf(field, type, value)).toBeUndefined();
  });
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
