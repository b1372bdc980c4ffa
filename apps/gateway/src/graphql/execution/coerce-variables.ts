/** Coerces the variables of a request to their declared types. graphql-js reports invalid ones. */
import { getVariableValues, type GraphQLSchema, type VariableDefinitionNode } from 'graphql';
import type { Variables } from './plan.ts';
import { coerceValidVariables } from './valid-inputs.ts';

const ERROR_LIMIT = { maxErrors: 50 };

/** The definitions must be valid. Throws an `AggregateError` of `GraphQLError`. */
export function coerceVariables(
  schema: GraphQLSchema,
  definitions: readonly VariableDefinitionNode[],
  given: Variables,
): Variables {
  const valid = coerceValidVariables(schema, definitions, given);
  if (valid !== undefined) return valid;
  const { variableValues, errors } = getVariableValues(schema, definitions, given, ERROR_LIMIT);
  if (errors !== undefined) throw new AggregateError(errors);
  return variableValues.coerced;
}
