/**
 * The scalar `JSON`. Numbers keep their digits in literals, variables and answers: those that a double
 * would change are `ExactNumber`s, which `JSON.stringify` writes as they came.
 */
import { NESTING_MAX, storedJson } from '@kvstore/api';
import { isExactNumber, parseExactJson } from '@kvstore/std';
import {
  getNamedType,
  GraphQLError,
  GraphQLScalarType,
  type GraphQLSchema,
  type GraphQLType,
  isInputObjectType,
  Kind,
  typeFromAST,
  type ValueNode,
  type VariableDefinitionNode,
} from 'graphql';

/** What resolvers get for an input of the type `JSON`. */
export interface JsonInput {
  readonly jsonText: string;
}

type Variables = Readonly<Record<string, unknown>>;

export const JsonScalar = new GraphQLScalarType<JsonInput, unknown>({
  name: 'JSON',
  description:
    'Any JSON value. Numbers keep their digits. An input refuses null, unless it has text or value.',
  serialize: (value) => value,
  parseValue: inputOf,
  parseLiteral: (node, variables) => inputOf(literalValue(node, variables ?? {})),
});

function inputOf(value: unknown): JsonInput {
  const jsonText = storedJson(value);
  if (jsonText !== undefined) return { jsonText };
  throw new GraphQLError(`A JSON value has at most ${NESTING_MAX} levels.`);
}

/** As in other inputs, a variable without a value leaves its member out, and is null in a list. */
function literalValue(node: ValueNode, variables: Variables): unknown {
  switch (node.kind) {
    case Kind.NULL:
      return null;
    case Kind.STRING:
    case Kind.BOOLEAN:
      return node.value;
    case Kind.INT:
    case Kind.FLOAT:
      return parseExactJson(node.value);
    case Kind.LIST:
      return node.values.map((item) => literalValue(item, variables));
    case Kind.OBJECT:
      return Object.fromEntries(
        node.fields.map(({ name, value }) => [name.value, literalValue(value, variables)]),
      );
    case Kind.VARIABLE:
      return insertVariable(node.name.value, variables);
    case Kind.ENUM:
      throw new GraphQLError(`${node.value} is not JSON: write a string in quotes.`, {
        nodes: node,
      });
  }
}

/** A document can name one large variable thousands of times. */
const INSERTED_LENGTH_MAX = 8 * 1024 * 1024;
/** The characters that literals have taken from the variables of each request. */
const insertedLengths = new WeakMap<Variables, number>();

function insertVariable(name: string, variables: Variables): unknown {
  if (!Object.hasOwn(variables, name)) return undefined;
  const length = insertedLengths.get(variables) ?? 0;
  if (length > INSERTED_LENGTH_MAX)
    throw new GraphQLError('The variables in JSON literals are too large.');
  const value = asJson(variables[name]);
  insertedLengths.set(variables, length + JSON.stringify(value).length);
  return value;
}

/** The JSON form of a coerced variable. */
function asJson(value: unknown): unknown {
  if (typeof value !== 'object' || value === null) return value;
  if (Array.isArray(value)) return value.map(asJson);
  if (value instanceof Uint8Array) return Buffer.from(value).toString('base64');
  if ('jsonText' in value) return parseExactJson((value as JsonInput).jsonText);
  return Object.fromEntries(Object.entries(value).map(([name, each]) => [name, asJson(each)]));
}

/**
 * Variables are parsed before their types are known, so any number in them may be exact. This converts
 * those outside of `JSON` inputs to the plain numbers that the other scalars take.
 */
export function withPlainNumbers(
  schema: GraphQLSchema,
  definitions: readonly VariableDefinitionNode[],
  given: Variables,
): Variables {
  if (!hasExactNumber(given, INPUT_DEPTH_MAX)) return given;
  const types = new Map(
    definitions.map(({ variable, type }) => [variable.name.value, typeFromAST(schema, type)]),
  );
  return plainMembers(given, (name) => types.get(name), INPUT_DEPTH_MAX);
}

/** No input type of the schema has more levels, apart from `JSON`. */
const INPUT_DEPTH_MAX = 8;

function hasExactNumber(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null || levels === 0) return false;
  return (
    isExactNumber(value) || Object.values(value).some((each) => hasExactNumber(each, levels - 1))
  );
}

function plain(value: unknown, type: GraphQLType | undefined, levels: number): unknown {
  if (typeof value !== 'object' || value === null || levels === 0) return value;
  const named = getNamedType(type);
  if (named?.name === JsonScalar.name) return value;
  if (isExactNumber(value)) return Number(value.rawJSON);
  if (Array.isArray(value)) return value.map((item) => plain(item, named, levels - 1));
  if (!isInputObjectType(named)) return value;
  return plainMembers(value, (name) => named.getFields()[name]?.type, levels);
}

function plainMembers(
  value: object,
  typeOf: (name: string) => GraphQLType | undefined,
  levels: number,
): Variables {
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [name, plain(each, typeOf(name), levels - 1)]),
  );
}
