import 'reflect-metadata';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { ask } from '../../test-support/graphql-client.ts';
import type { InputWarning } from './input-warnings.ts';

const lenient = new GatewayHarness();
const strict = Object.assign(new GatewayHarness(), { hasStrictInputs: true });

beforeAll(() => Promise.all([lenient.start(), strict.start()]));
afterAll(() => Promise.all([lenient.close(), strict.close()]));

/** The places in the input that the warnings name. */
async function warned(type: string, field: string, v: unknown): Promise<unknown> {
  const { answer, data } = await ask(
    lenient,
    `mutation ($v: ${type}) { ${field} { __typename } }`,
    { v },
  );
  expect(data).toBeDefined();
  const { extensions } = answer.json<{ extensions?: { warnings: InputWarning[] } }>();
  return extensions?.warnings.map(({ message }) => message.split(' ')[0]);
}

test.each([
  ['put', 'key: "a", text: "{}", conditions: {version: $v}', 'conditions.version'],
  ['patch', 'key: "a", patch: {}, conditions: {exists: true, version: $v}', 'conditions.version'],
  ['setTtl', 'key: "a", ttlSeconds: 9, conditions: {version: $v}', 'conditions.version'],
  ['delete', 'key: "a", conditions: {version: $v}', 'conditions.version'],
  ['transaction', 'operations: {type: ADD, key: "n", by: $v}', 'operations[0].by'],
  [
    'transaction',
    'operations: [{type: DELETE, key: "a", conditions: {modRevision: $v}}]',
    'operations[0].conditions.modRevision',
  ],
  ['transaction', 'compare: [{key: "a", target: VERSION, number: $v}]', 'compare[0]'],
])('%s(%s) gets a warning unless the variable has a value', async (name, input, place) => {
  const field = `${name}(input: {${input}})`;
  expect(await warned('BigInt', field, undefined)).toEqual([`input.${place}`]);
  expect(await warned('BigInt', field, null)).toEqual([`input.${place}`]);
  expect(await warned('BigInt', field, 0)).toBeUndefined();
});

test.each([
  ['DeleteInput!', 'delete(input: $v)', { key: 'a', conditions: {} }, { key: 'a' }, 'conditions'],
  ['String', 'deleteRange(input: {prefix: "a", end: $v})', undefined, 'ab', 'end'],
  ['JSON!', 'patch(input: {key: "a", patch: $v})', '{"a":1}', { a: 1 }, 'patch'],
  ['JSON!', 'put(input: {key: "a", json: $v})', '{"a":1}', '[draft]', 'json'],
])(
  'with a variable of the type %s, %s warns of %j but not of %j',
  async (type, field, wrong, right, place) => {
    expect(await warned(type, field, wrong)).toEqual([`input.${place}`]);
    expect(await warned(type, field, right)).toBeUndefined();
  },
);

test('strict inputs refuse a whole document that would run by default', async () => {
  const document = `mutation ($v: BigInt) {
    first: put(input: {key: "x", text: ""}) { key }
    second: put(input: {key: "y", text: "", conditions: {version: $v}}) { key }
  }`;
  expect((await ask(lenient, document)).answer.json()).toMatchObject({
    data: { second: { key: 'y' } },
    extensions: { warnings: [{ code: 'MISSING_VALUE', path: ['second'] }] },
  });
  expect((await ask(strict, document)).code).toBe('INVALID_ARGUMENT');
  expect(strict.client.lastWrite).toBeUndefined();
  expect((await ask(strict, document, { v: 0 })).code).toBe('OK');
});
