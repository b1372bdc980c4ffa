/** Compares our coercion with graphql-js, on random inputs for each root field of the real schema. */
import { type Dice, forSeeds } from '@kvstore/testing';
import {
  buildSchema,
  type FieldNode,
  getArgumentValues,
  getNullableType,
  getOperationAST,
  getVariableValues,
  type GraphQLInputType,
  isEnumType,
  isInputObjectType,
  isListType,
  isNonNullType,
  parse,
} from 'graphql';
import { scalars } from '../resolvers/scalars.ts';
import { SCHEMA } from '../schema.ts';
import { coerceValidArguments, coerceValidVariables } from './valid-inputs.ts';

const schema = buildSchema(SCHEMA);
for (const [name, { coerceInputValue }] of Object.entries(scalars))
  Object.assign(schema.getType(name)!, { coerceInputValue });

const ROOT_FIELDS = [schema.getQueryType()!, schema.getMutationType()!].flatMap((type) =>
  Object.values(type.getFields()).filter(({ args }) => args.length > 0),
);
const ODD_VALUES = [null, '', 'a', 1.5, 2 ** 53, true, [], [null], [[1]], {}, { unknown: 1 }];
const SCALARS: Record<string, unknown> = { Int: 7, BigInt: '7', Float: 1.5, Boolean: false };

function randomValue(dice: Dice, declared: GraphQLInputType): unknown {
  if (dice.oneIn(25)) return dice.pick(ODD_VALUES);
  const type = getNullableType(declared);
  if (isListType(type)) {
    const item = () => randomValue(dice, type.ofType);
    return dice.oneIn(4) ? item() : dice.list(2, item);
  }
  if (isEnumType(type)) return dice.pick(type.getValues()).name;
  if (!isInputObjectType(type)) return SCALARS[type.name] ?? 'text';
  const members = randomMembers(dice, Object.values(type.getFields()));
  return dice.oneIn(25) ? { ...members, unknown: 1 } : members;
}

function randomMembers(dice: Dice, fields: readonly { name: string; type: GraphQLInputType }[]) {
  const given = fields.filter(({ type }) =>
    isNonNullType(type) ? !dice.oneIn(25) : dice.oneIn(3),
  );
  return Object.fromEntries(
    dice.shuffled(given).map(({ name, type }) => [name, randomValue(dice, type)]),
  );
}

function operationOf(document: string) {
  const { variableDefinitions = [], selectionSet } = getOperationAST(parse(document))!;
  return { definitions: variableDefinitions, node: selectionSet.selections[0] as FieldNode };
}

function orUndefined<Result>(run: () => Result): Result | undefined {
  try {
    return run();
  } catch {
    return undefined;
  }
}

test('variables and arguments match those of graphql-js, in order, and invalid ones are left to it', async () => {
  const counts = { valid: 0, invalidVariables: 0, invalidArguments: 0 };
  await forSeeds(3_000, (dice) => {
    const field = dice.pick(ROOT_FIELDS);
    // A nullable variable may leave a required argument unset or null.
    const declared = field.args.map(
      ({ name, type }) => `$${name}: ${String(dice.oneIn(3) ? getNullableType(type) : type)}`,
    );
    const used = field.args.filter((_, at) => at === 0 || !dice.oneIn(8));
    const { definitions, node } = operationOf(
      `query (${declared.join()}) { field(${used.map(({ name }) => `${name}: $${name}`).join()}) }`,
    );
    const given = randomMembers(dice, field.args);

    const variables = coerceValidVariables(schema, definitions, given);
    const { variableValues } = getVariableValues(schema, definitions, given);
    expect(JSON.stringify(variables)).toBe(JSON.stringify(variableValues?.coerced));
    if (variables === undefined) return counts.invalidVariables++;

    const expected = orUndefined(() => getArgumentValues(field, node, variableValues));
    const args = coerceValidArguments(field, node, variables);
    expect(JSON.stringify(args)).toBe(JSON.stringify(expected));
    return args === undefined ? counts.invalidArguments++ : counts.valid++;
  });
  expect(Math.min(...Object.values(counts))).toBeGreaterThan(30);
});

test.each(['constructor', '__proto__'])(
  'literals and defaults are coerced, and $%s is a variable like any other',
  (name) => {
    const { definitions, node } = operationOf(
      `mutation ($key: String = "a", $${name}: String) { put(input: { key: $key, text: $${name}, ttlSeconds: 5 }) }`,
    );
    const field = schema.getMutationType()!.getFields()['put']!;
    for (const given of [{}, Object.fromEntries([[name, 'b']])]) {
      const variables = coerceValidVariables(schema, definitions, given)!;
      expect(Object.entries(variables)).toEqual([['key', 'a'], ...Object.entries(given)]);
      const { variableValues } = getVariableValues(schema, definitions, given);
      expect(coerceValidArguments(field, node, variables)).toEqual(
        getArgumentValues(field, node, variableValues),
      );
    }
  },
);
