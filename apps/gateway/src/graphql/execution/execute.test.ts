/** Compares our execution plans with graphql-js, on random documents with random data, errors and nulls. */
import { crc32 } from 'node:zlib';
import { type Dice, forSeeds } from '@kvstore/testing';
import {
  buildSchema,
  type ExecutionResult,
  getIntrospectionQuery,
  getNullableType,
  graphql,
  type GraphQLObjectType,
  type GraphQLOutputType,
  isAbstractType,
  isListType,
} from 'graphql';
import { SCHEMA } from '../schema.ts';
import { DocumentCache } from './document-cache.ts';
import { execute, FIELDS_PER_TURN } from './execute.ts';
import type { Variables } from './plan.ts';

const FIELDS = `text(n: Int = 1): String  must: String!  texts: [String]!
  child: Node  only: Node!  loose: [Node]  strict: [Node!]  many: [Node!]!`;
const schema = buildSchema(
  ['Query', 'Mutation', 'Node'].map((name) => `type ${name} { ${FIELDS} }`).join('\n'),
);

interface World {
  /** One in this many values is null, and the same share fails. */
  readonly faultOneIn: number;
  readonly hasPromises: boolean;
  readonly mutations: string[];
}

/** Each value is its own path, which also decides whether it is null, fails or resolves asynchronously. */
function valueAt(path: string, declared: GraphQLOutputType, world: World): unknown {
  const lot = crc32(path);
  if (world.hasPromises && lot % 3 === 0) {
    return Promise.resolve().then(() => valueAt(`${path}…`, declared, world));
  }
  const fault = (lot >>> 8) % world.faultOneIn;
  if (fault === 0) return null;
  if (fault === 1) return new Error(path);
  const type = getNullableType(declared);
  if (!isListType(type)) return `${path}"\n`;
  const length = path.endsWith('many') ? 2 * FIELDS_PER_TURN : (lot >>> 4) % 4;
  const items = Array.from({ length }, (_, at) => valueAt(`${path}/${at}`, type.ofType, world));
  // graphql-js leaves rejections unhandled in a list that mixes values and promises.
  return world.hasPromises ? items.map((item) => Promise.resolve(item)) : items;
}

for (const name of ['Query', 'Mutation', 'Node']) {
  for (const field of Object.values((schema.getType(name) as GraphQLObjectType).getFields())) {
    field.resolve = (source: string, args: object, world: World) => {
      if (name === 'Mutation') world.mutations.push(field.name);
      const value = valueAt(`${source}/${JSON.stringify(args)}${field.name}`, field.type, world);
      if (value instanceof Error) throw value;
      return value;
    };
  }
}

const LEAVES = ['text', 'must', 'texts', '__typename', 'two: text(n: 2)', '__proto__: text(n: $n)'];
const OBJECTS = ['child', 'only', 'loose', 'strict', 'constructor: child'];
const CONDITIONS = ['@skip(if: $a)', '@include(if: $b)', '@skip(if: true)'];

function selections(dice: Dice, depth: number, spreads: readonly string[], isRoot = false): string {
  const one = (): string => {
    const condition = dice.oneIn(4) ? dice.pick(CONDITIONS) : '';
    if (depth === 0 || dice.oneIn(3))
      return `${dice.pick(isRoot ? LEAVES : [...LEAVES, ...spreads])} ${condition}`;
    if (dice.oneIn(5)) return `... ${condition} ${selections(dice, depth - 1, spreads, isRoot)}`;
    return `${dice.pick(OBJECTS)} ${condition} ${selections(dice, depth - 1, spreads)}`;
  };
  return `{ ${[one(), ...dice.list(3, one)].join(' ')} }`;
}

function randomDocument(dice: Dice): string {
  return `${dice.pick(['query', 'mutation'])} ($a: Boolean = false, $b: Boolean!, $n: Int) {
    ... ${selections(dice, 3, ['...part'], true)}
    usesAll: child { ...part last: text(n: $n) @skip(if: $a) @include(if: $b) }
  }
  fragment part on Node ${selections(dice, 1, [])}`;
}

const documents = new DocumentCache(schema);

async function bothWays(
  document: string,
  variables: Variables,
  root: string,
  world: Omit<World, 'mutations'>,
) {
  const ours: World = { ...world, mutations: [] };
  const theirs: World = { ...world, mutations: [] };
  const prepared = documents.prepare({ document, variables, operationName: undefined });
  const { data, errors } = await execute(prepared, ours, root);
  const expected = await graphql({
    schema,
    source: document,
    variableValues: variables,
    contextValue: theirs,
    rootValue: root,
  });
  expect(data).toBe(JSON.stringify(expected.data));
  expect(ours.mutations).toEqual(theirs.mutations);
  return { errors, expected: expected.errors ?? [] };
}

const shown = (errors: NonNullable<ExecutionResult['errors']>) =>
  errors.map((error) => JSON.stringify(error));

test('data, errors and the order of mutations match graphql-js', async () => {
  let failures = 0;
  await forSeeds(200, async (dice) => {
    const document = randomDocument(dice);
    for (let run = 0; run < 4; run++) {
      const variables = {
        a: dice.pick([true, false, true, false, null]),
        b: dice.oneIn(2),
        n: run,
      };
      const world = { faultOneIn: dice.pick([8, 40, 400]), hasPromises: false };
      const { errors, expected } = await bothWays(document, variables, `${dice.below(1e6)}`, world);
      expect(shown(errors)).toEqual(shown(expected));
      failures += errors.length;
    }
  });
  expect(failures).toBeGreaterThan(200);
});

test('the data also matches graphql-js when resolvers return promises and errors race', async () => {
  await forSeeds(300, async (dice) => {
    const world = { faultOneIn: dice.pick([8, 40, 400]), hasPromises: true };
    const { errors, expected } = await bothWays(
      randomDocument(dice),
      { b: true },
      `${dice.below(1e6)}`,
      world,
    );
    expect(errors.length > 0).toBe(expected.length > 0);
  });
});

test('a long list is answered whole, and lets other work run meanwhile', async () => {
  let hasOtherRun = false;
  setImmediate(() => (hasOtherRun = true));
  const world = { faultOneIn: 2 ** 24, hasPromises: false };
  await bothWays('{ many { must loose { text } } again: many { text } }', {}, '', world);
  expect(hasOtherRun).toBe(true);
});

test('the introspection of the real schema matches graphql-js, and each abstract type has one possible type', async () => {
  const real = buildSchema(SCHEMA);
  const document = getIntrospectionQuery();
  const prepared = new DocumentCache(real).prepare({
    document,
    variables: {},
    operationName: undefined,
  });
  const { data } = await execute(prepared, undefined);
  expect(data).toBe(JSON.stringify((await graphql({ schema: real, source: document })).data));
  for (const type of Object.values(real.getTypeMap()).filter(isAbstractType)) {
    expect(real.getPossibleTypes(type)).toHaveLength(1);
  }
});
