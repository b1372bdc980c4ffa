import 'reflect-metadata';
import { getIntrospectionQuery } from 'graphql';
import { ask } from '../../../test-support/graphql-client.ts';
import { gatewayForAllTests } from '../../../test-support/gateway-harness.ts';
import { DocumentLimits } from './document-limits.ts';

const gateway = gatewayForAllTests();

beforeEach(() => {
  gateway.client.lastGet = undefined;
  gateway.client.lastWrite = undefined;
});
afterEach(() => {
  expect(gateway.client.lastGet).toBeUndefined();
  expect(gateway.client.lastWrite).toBeUndefined();
});

const times = (count: number, part: (index: number) => string): string =>
  Array.from({ length: count }, (_, index) => part(index)).join(' ');

const KEY = 'key(key: "a") { key }';

test.each([
  ['characters', `{ ${KEY} } #${'x'.repeat(70_000)}`, 70_000 + KEY.length + 6],
  ['operations', times(17, (i) => `query q${i} { ${KEY} }`), 17],
  ['selections', `{ ${times(1_200, () => '__typename')} }`, 1_200],
  ['nesting', `{ ${'a{'.repeat(5_000)} a ${'}'.repeat(5_000)} }`, 5_001],
  ['nesting', `{ key(key: ${'['.repeat(20_000)}${']'.repeat(20_000)}) { key } }`, 20_002],
  ['nesting', `query ($a: ${'['.repeat(20_000)}Int${']'.repeat(20_000)}) { key }`, 20_001],
  ['depth', `{ ${'a { '.repeat(17)} b ${'}'.repeat(17)} }`, 18],
  ['aliases', `{ ${times(101, (i) => `a${i}: ${KEY}`)} }`, 101],
  [
    'aliases',
    `mutation { ${times(150, (i) => `a${i}: delete(input: { key: "a" }) { revision }`)} }`,
    150,
  ],
  [
    'aliases',
    `{ ...f ...f ...f } fragment f on Query { ${times(40, (i) => `a${i}: ${KEY}`)} }`,
    120,
  ],
] as const)('the limit on %s is enforced before anything runs', async (limit, query, actual) => {
  const { answer, code, errors } = await ask(gateway, query);
  expect([answer.status, code]).toEqual([400, 'INVALID_ARGUMENT']);
  expect(errors).toHaveLength(1);
  expect(errors[0]?.extensions).toMatchObject({ actual, limit: DocumentLimits[limit] });
  expect(errors[0]?.message).toContain(`${actual}`);
  expect(errors[0]?.message).toContain(`the limit is ${DocumentLimits[limit]}`);
});

test('fragments that expand exponentially are counted quickly', async () => {
  const fragments = times(200, (i) => `fragment f${i} on Query { ...f${i + 1} ...f${i + 1} }`);
  const { code, errors } = await ask(
    gateway,
    `{ ...f0 } ${fragments} fragment f200 on Query { ${KEY} }`,
  );
  expect(code).toBe('INVALID_ARGUMENT');
  expect(errors[0]?.extensions['limit']).toBe(DocumentLimits.complexity);
});

test.each([
  ['itself', '{ ...a } fragment a on Query { ...a }', 'a → a'],
  [
    'others, and which no operation spreads',
    `{ ${KEY} } fragment a on Query { ...b } fragment b on Query { ... { ...a } }`.replace(
      KEY,
      '__typename',
    ),
    'a → b → a',
  ],
  [
    'many others',
    `{ ...f0 } ${times(400, (i) => `fragment f${i} on Query { ...f${(i + 1) % 400} }`)}`,
    'f0 → f1 → f2 → f3 → … → f398 → f399 → f0',
  ],
])('a fragment that spreads %s is refused', async (_, query, path) => {
  const { answer, errors } = await ask(gateway, query);
  expect(answer.status).toBe(400);
  expect(errors[0]?.message).toContain(path);
});

test('the standard introspection query is answered, even a few times in one document', async () => {
  const introspection = getIntrospectionQuery({
    specifiedByUrl: true,
    directiveIsRepeatable: true,
    schemaDescription: true,
    inputValueDeprecation: true,
  });
  const { data, errors } = await ask(gateway, introspection);
  expect(errors).toEqual([]);
  expect(data).toMatchObject({ __schema: { queryType: { name: 'Query' } } });
  const inner = introspection.slice(
    introspection.indexOf('__schema'),
    introspection.indexOf('}\n\n'),
  );
  const many = introspection.replace(
    '__schema',
    `${times(30, (i) => `s${i}: ${inner.slice(0, inner.lastIndexOf('}'))}}`)} __schema`,
  );
  expect(await ask(gateway, many)).toMatchObject({ code: 'INVALID_ARGUMENT' });
});

interface Described {
  readonly name: string;
  readonly description: string | null;
}

interface DescribedType extends Described {
  readonly fields: readonly (Described & { readonly args: readonly Described[] })[] | null;
  readonly inputFields: readonly Described[] | null;
  readonly enumValues: readonly Described[] | null;
}

test('each type, field and argument has a description', async () => {
  const { data } = await ask(
    gateway,
    `{ __schema { types {
      name description enumValues { name description } inputFields { name description }
      fields { name description args { name description } }
    } } }`,
  );
  const { types } = (data as { __schema: { types: readonly DescribedType[] } }).__schema;
  const described = types
    .filter(({ name }) => !name.startsWith('__'))
    .flatMap((type): readonly Described[] => [
      type,
      ...(type.inputFields ?? []),
      ...(type.enumValues ?? []),
      ...(type.fields ?? []),
      ...(type.fields ?? []).flatMap(({ args }) => args),
    ]);
  expect(described.length).toBeGreaterThan(100);
  expect(described.filter(({ description }) => description === null)).toEqual([]);
});
