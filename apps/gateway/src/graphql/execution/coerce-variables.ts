/**
 * Coerces the variables of a request to their declared types, and keeps a refusal cheap.
 *
 * graphql-js prints the whole invalid value in each of its errors, and needs 32 bytes for each
 * character of an unknown name to suggest a similar one. So it reports only on small variables. Large
 * ones are refused at their first error, by its path and without suggestions.
 */
import {
  coerceInputValue,
  getVariableValues,
  GraphQLError,
  type GraphQLInputType,
  type GraphQLSchema,
  typeFromAST,
  type VariableDefinitionNode,
} from 'graphql';
import type { Variables } from './plan.ts';
import { coerceValidVariables } from './valid-inputs.ts';

const SMALL_CHARACTERS_MAX = 16 * 1024;
/** An allowance for the punctuation of a member, and for a value that is not a string. */
const MEMBER_CHARACTERS = 8;
const ERROR_LIMIT = { maxErrors: 50 };
const HIDE_SUGGESTIONS = true;

/** The definitions must be valid. Throws `GraphQLError`, or an `AggregateError` of them. */
export function coerceVariables(
  schema: GraphQLSchema,
  definitions: readonly VariableDefinitionNode[],
  given: Variables,
): Variables {
  const valid = coerceValidVariables(schema, definitions, given);
  if (valid !== undefined) return valid;
  if (isSmall(given)) return coerceSmall(schema, definitions, given);
  const entries = definitions.flatMap((definition): [string, unknown][] => {
    const name = definition.variable.name.value;
    return Object.hasOwn(given, name)
      ? [[name, coerceLarge(schema, definition, given[name])]]
      : Object.entries(coerceSmall(schema, [definition], {}));
  });
  return Object.fromEntries(entries);
}

function coerceSmall(
  schema: GraphQLSchema,
  definitions: readonly VariableDefinitionNode[],
  given: Variables,
): Variables {
  const { coerced, errors } = getVariableValues(schema, definitions, given, ERROR_LIMIT);
  if (errors !== undefined) throw new AggregateError(errors);
  return coerced;
}

function coerceLarge(
  schema: GraphQLSchema,
  definition: VariableDefinitionNode,
  value: unknown,
): unknown {
  const name = definition.variable.name.value;
  const refuse = (path: readonly (string | number)[], _value: unknown, error: GraphQLError) => {
    const steps = path.map((step) => (typeof step === 'number' ? `[${step}]` : `.${step}`));
    throw new GraphQLError(
      `Variable "$${name}" got invalid value at "${name}${steps.join('')}"; ${error.message}`,
      { nodes: definition, originalError: error },
    );
  };
  const type = typeFromAST(schema, definition.type) as GraphQLInputType;
  return coerceInputValue(value, type, refuse, HIDE_SUGGESTIONS);
}

function isSmall(variables: Variables): boolean {
  let characters = 0;
  const containers = [variables];
  for (const container of containers) {
    for (const name of Object.keys(container)) {
      const value = container[name];
      characters += MEMBER_CHARACTERS + name.length;
      if (typeof value === 'string') characters += value.length;
      else if (typeof value === 'object' && value !== null) containers.push(value as Variables);
      if (characters > SMALL_CHARACTERS_MAX) return false;
    }
  }
  return true;
}
