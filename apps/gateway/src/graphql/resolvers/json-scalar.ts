/**
 * The GraphQL scalar `JSON`. Numbers keep their full precision in literals, variables and answers.
 * A number that a double cannot represent is held as an `ExactNumber`, which `JSON.stringify`
 * writes verbatim.
 *
 * A request is parsed before the types of its variables are known. So variables of other types must
 * be converted back to plain values, which `toPlainVariables` does.
 */
import { FieldError, JsonSource, nestingDepthOf, NESTING_MAX, storedJson } from '@kvstore/api';
import { refuse } from '@kvstore/contract';
import { isExactNumber } from '@kvstore/std';
import {
  getNamedType,
  getNullableType,
  GraphQLError,
  GraphQLScalarType,
  type GraphQLSchema,
  type GraphQLType,
  isInputObjectType,
  isListType,
  Kind,
  typeFromAST,
  type ValueNode,
  type VariableDefinitionNode,
} from 'graphql';

/** The value that resolvers receive for an input of the type `JSON`. */
export interface JsonInput {
  readonly jsonText: string;
}

type Variables = Readonly<Record<string, unknown>>;

export const JsonScalar = new GraphQLScalarType<JsonInput, unknown>({
  name: 'JSON',
  description:
    'Any JSON value. Numbers keep their full precision. `json: null` is refused as input. To ' +
    'store a JSON null, use `text: "null"` with the content type application/json.',
  parseValue: (value) => inputOf(storedJson(value)),
  // `coerceInputLiteral` would get the variables as literals, without their exact numbers.
  parseLiteral(node, variables) {
    const text = literalText(node, variables ?? {}) ?? 'null';
    return inputOf(nestingDepthOf(text) > NESTING_MAX ? undefined : text);
  },
});

/** `jsonText` is undefined if the value is nested too deeply. */
function inputOf(jsonText: string | undefined): JsonInput {
  if (jsonText !== undefined) return { jsonText };
  throw new GraphQLError(`A JSON value may have at most ${NESTING_MAX} levels.`);
}

/**
 * Converts a GraphQL literal to JSON text. Returns undefined for an unset variable, which is then
 * omitted from an object and becomes null in a list. `repeated-variables.ts` limits how much text
 * the variables can add.
 */
function literalText(node: ValueNode, variables: Variables): string | undefined {
  switch (node.kind) {
    case Kind.NULL:
      return 'null';
    case Kind.STRING:
    case Kind.BOOLEAN:
      return JSON.stringify(node.value);
    case Kind.INT:
    case Kind.FLOAT:
      return node.value;
    case Kind.LIST:
      return `[${node.values.map((item) => literalText(item, variables) ?? 'null').join()}]`;
    case Kind.OBJECT:
      return objectText(
        node.fields.map(({ name, value }) => [name.value, literalText(value, variables)]),
      );
    case Kind.VARIABLE:
      return Object.hasOwn(variables, node.name.value)
        ? variableText(variables[node.name.value])
        : undefined;
    case Kind.ENUM:
      throw new GraphQLError(`${node.value} is not JSON: write a string in quotes.`, {
        nodes: node,
      });
  }
}

/** The JSON form of a coerced variable. */
function variableText(value: unknown): string {
  if (typeof value !== 'object' || value === null) return JSON.stringify(value);
  if (Array.isArray(value)) return `[${value.map(variableText).join()}]`;
  if (value instanceof Uint8Array) return `"${Buffer.from(value).toString('base64')}"`;
  if ('jsonText' in value) return (value as JsonInput).jsonText;
  return objectText(Object.entries(value).map(([name, each]) => [name, variableText(each)]));
}

/** GraphQL names need no escaping. */
function objectText(members: readonly (readonly [string, string | undefined])[]): string {
  const given = members.filter(([, text]) => text !== undefined);
  return `{${given.map(([name, text]) => `"${name}":${text}`).join()}}`;
}

/**
 * Prepares variables for scalars other than `JSON`, which expect plain values.
 *
 * Any variable may contain an
 * `ExactNumber` or a `JsonSource` (JSON text that is not parsed yet). This function converts both
 * to plain values, except in inputs of the type `JSON`.
 */
export function toPlainVariables(
  schema: GraphQLSchema,
  definitions: readonly VariableDefinitionNode[],
  given: Variables,
): Variables {
  if (!needsConversion(given, INPUT_DEPTH_MAX)) return given;
  const types = new Map(
    definitions.map(({ variable, type }) => [variable.name.value, typeFromAST(schema, type)]),
  );
  return plainMembers(given, (name) => types.get(name), INPUT_DEPTH_MAX);
}

/** No input type of the schema has more levels, apart from `JSON`. */
const INPUT_DEPTH_MAX = 8;

function needsConversion(value: unknown, levels: number): boolean {
  if (typeof value !== 'object' || value === null || levels === 0) return false;
  if (isExactNumber(value) || value instanceof JsonSource) return true;
  return Object.values(value).some((each) => needsConversion(each, levels - 1));
}

/** Parses the outer level of a value that is still text. Throws `FailureException`. */
export function parseOuterLevel(value: unknown): unknown {
  try {
    return value instanceof JsonSource ? value.open() : value;
  } catch (error) {
    if (error instanceof FieldError) refuse(error.sentence);
    throw error;
  }
}

/**
 * Walks a value along its GraphQL type, at most `levels` deep. Parses each `JsonSource`, and rounds
 * each `ExactNumber` to a double. A value whose type is `JSON` or unknown stays unchanged.
 */
function toPlainValue(value: unknown, type: GraphQLType | undefined, levels: number): unknown {
  if (typeof value !== 'object' || value === null || levels === 0) return value;
  const named = getNamedType(type);
  if (named === undefined) return value;
  if (named.name === JsonScalar.name) {
    // For a list of `JSON`, parse the list, but leave its items unchanged.
    return isListType(getNullableType(type)) ? parseOuterLevel(value) : value;
  }
  if (value instanceof JsonSource) return toPlainValue(parseOuterLevel(value), type, levels);
  if (isExactNumber(value)) return Number(value.rawJSON);
  if (Array.isArray(value)) return value.map((item) => toPlainValue(item, named, levels - 1));
  if (!isInputObjectType(named)) return value;
  return plainMembers(value, (name) => named.getFields()[name]?.type, levels);
}

function plainMembers(
  value: object,
  typeOf: (name: string) => GraphQLType | undefined,
  levels: number,
): Variables {
  return Object.fromEntries(
    Object.entries(value).map(([name, each]) => [
      name,
      toPlainValue(each, typeOf(name), levels - 1),
    ]),
  );
}
