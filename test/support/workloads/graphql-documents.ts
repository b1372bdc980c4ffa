/** Writes the document that calls one root field of the published GraphQL schema. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import {
  buildSchema,
  getNamedType,
  type GraphQLField,
  type GraphQLType,
  isInterfaceType,
  isObjectType,
} from 'graphql';
import { root } from '../member.ts';

export interface Input {
  readonly name: string;
  readonly type: GraphQLType;
}

export const schema = buildSchema(readFileSync(join(root, 'schema.graphql'), 'utf8'));
/**
 * Fields that are not selected. `edges` and `value` duplicate `nodes` and `text`, which would get a
 * large answer refused. `json` is an error for values that are not JSON.
 */
const UNSELECTED = new Set(['edges', 'value', 'json']);

/** Passes each variable as the argument of its name, and selects the fields of the answer. */
export function documentOf(field: GraphQLField<unknown, unknown>, variables: object): string {
  const parent = [schema.getMutationType(), schema.getSubscriptionType()].find(
    (each) => each?.getFields()[field.name] === field,
  );
  const given = field.args.filter((each) => each.name in variables);
  const list = (spell: (input: Input) => string) =>
    given.length === 0 ? '' : `(${given.map(spell).join()})`;
  const head =
    (parent?.name.toLowerCase() ?? 'query') + list((each) => `$${each.name}: ${String(each.type)}`);
  const call = field.name + list((each) => `${each.name}: $${each.name}`);
  return `${head} { ${call} ${selectionOf(field.type)} }`;
}

function selectionOf(type: GraphQLType): string {
  const named = getNamedType(type);
  if (!isObjectType(named) && !isInterfaceType(named)) return '';
  const selected = Object.values(named.getFields()).filter(({ name }) => !UNSELECTED.has(name));
  return `{ ${selected.map((field) => `${field.name} ${selectionOf(field.type)}`).join(' ')} }`;
}
