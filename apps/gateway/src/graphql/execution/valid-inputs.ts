/**
 * Coerces valid variables and arguments (GraphQL specification, 6.1.2 and 6.4.1). graphql-js builds
 * each input as a dictionary and copies it, and tracks paths for errors, which costs several times
 * as much.
 *
 * Invariants
 *   1. A result equals that of graphql-js, with the members of an input object in the same order.
 *      A seeded test compares them.
 *   2. Nothing here reports an error. For undefined, the caller asks graphql-js.
 */
import {
  coerceInputLiteral,
  type FieldNode,
  type GraphQLArgument,
  type GraphQLField,
  type GraphQLInputField,
  type GraphQLInputObjectType,
  type GraphQLInputType,
  type GraphQLSchema,
  isInputObjectType,
  isListType,
  isNonNullType,
  Kind,
  typeFromAST,
  type VariableDefinitionNode,
} from 'graphql';
import { NO_MEMBERS, type Variables, variableValuesOf } from './plan.ts';

/** Returns undefined if the value is invalid. May throw for that too, as scalars do. */
type Coercer = (value: unknown) => unknown;

/** The schema bounds this cache. Lists and non-null types are not in it: documents create their own. */
const objectCoercers = new WeakMap<GraphQLInputObjectType, Coercer>();

export function coerceValidVariables(
  schema: GraphQLSchema,
  definitions: readonly VariableDefinitionNode[],
  given: Variables,
): Variables | undefined {
  const coerced = Object.create(NO_MEMBERS) as Record<string, unknown>;
  try {
    for (const definition of definitions) {
      const name = definition.variable.name.value;
      const type = typeFromAST(schema, definition.type) as GraphQLInputType;
      let value: unknown;
      if (Object.hasOwn(given, name)) value = coerceValue(given[name], type);
      else if (definition.defaultValue) value = coerceInputLiteral(definition.defaultValue, type);
      else if (!isNonNullType(type)) continue;
      if (value === undefined) return undefined;
      coerced[name] = value;
    }
  } catch {
    return undefined;
  }
  return coerced;
}

/** `variables` must be coerced. */
export function coerceValidArguments(
  definition: GraphQLField<unknown, unknown>,
  { arguments: given = [] }: FieldNode,
  variables: Variables,
): Variables | undefined {
  const coerced: Record<string, unknown> = {};
  const values = variableValuesOf(variables);
  for (const argument of definition.args) {
    const { name, type } = argument;
    const node = given.find((each) => each.name.value === name)?.value;
    const isUnset = node?.kind === Kind.VARIABLE && !Object.hasOwn(variables, node.name.value);
    const isAbsent = node === undefined || isUnset;
    const value = isAbsent ? defaultOf(argument) : coerceInputLiteral(node, type, values);
    if (value !== undefined) coerced[name] = value;
    else if (!isAbsent || isNonNullType(type)) return undefined;
  }
  return coerced;
}

/** The schema is built from text, so its defaults are literals. */
function defaultOf(input: GraphQLArgument | GraphQLInputField): unknown {
  const literal = input.default?.literal;
  return literal && coerceInputLiteral(literal, input.type);
}

function coerceValue(value: unknown, type: GraphQLInputType): unknown {
  if (value === null || value === undefined) return isNonNullType(type) ? undefined : null;
  if (isNonNullType(type)) return coerceValue(value, type.ofType);
  if (isListType(type)) {
    // GraphQL accepts a single item in place of a list.
    const given: readonly unknown[] = Array.isArray(value) ? value : [value];
    const items = given.map((item) => coerceValue(item, type.ofType));
    return items.includes(undefined) ? undefined : items;
  }
  if (!isInputObjectType(type)) return type.coerceInputValue(value);
  return objectCoercers.getOrInsertComputed(type, objectCoercerOf)(value);
}

function objectCoercerOf(inputType: GraphQLInputObjectType): Coercer {
  if (inputType.isOneOf) return () => undefined;
  const fields = Object.values(inputType.getFields()).map((field) => ({
    name: field.name,
    type: field.type,
    defaultValue: defaultOf(field),
    isRequired: isNonNullType(field.type),
  }));
  return (given) => {
    if (typeof given !== 'object' || Array.isArray(given)) return undefined;
    const names = Object.keys(given as object);
    const coerced: Record<string, unknown> = {};
    let knownCount = 0;
    for (const { name, type, defaultValue, isRequired } of fields) {
      const isGiven = names.includes(name);
      const value = isGiven ? coerceValue((given as Variables)[name], type) : defaultValue;
      if (isGiven) knownCount++;
      if (value !== undefined) coerced[name] = value;
      else if (isGiven || isRequired) return undefined;
    }
    return knownCount === names.length ? coerced : undefined;
  };
}
