/** Spells a request in GraphQL, by the published schema. The document selects the fields of the answer. */
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import type { OperationName } from '@kvstore/api';
import {
  buildSchema,
  getNamedType,
  type GraphQLType,
  isInputObjectType,
  isObjectType,
} from 'graphql';
import { fields } from '../../apps/gateway/test/access/operations.ts';
import { root } from '../support/node-process.ts';
import type { HttpRequest } from './http-request.ts';
import { type Fields, TIMEOUT } from './rest-request.ts';

interface Input {
  readonly name: string;
  readonly type: GraphQLType;
}

const schema = buildSchema(readFileSync(join(root, 'schema.graphql'), 'utf8'));
/** Names that the schema has in place of the declared ones. */
const RENAMED: Readonly<Record<string, string>> = { value: 'text', limit: 'first' };
/** `edges` and `value` repeat `nodes` and `text`, for which a large answer is refused. `json` is an error for other values. */
const UNSELECTED = new Set(['edges', 'value', 'json']);

/** Undefined: GraphQL does not have the operation. */
export function graphqlRequest(name: OperationName, request: Fields): HttpRequest | undefined {
  const [fieldName = ''] = Object.entries(fields).find(([, [served]]) => served === name) ?? [];
  const mutation = schema.getMutationType()?.getFields()[fieldName];
  const field = mutation ?? schema.getQueryType()?.getFields()[fieldName];
  if (field === undefined) return undefined;
  const variables = membersOf(mutation ? { input: request } : request, field.args);
  const given = field.args.filter((each) => each.name in variables);
  const list = (spell: (input: Input) => string) =>
    given.length === 0 ? '' : `(${given.map(spell).join()})`;
  const head =
    (mutation ? 'mutation' : 'query') + list((each) => `$${each.name}: ${String(each.type)}`);
  const call = fieldName + list((each) => `${each.name}: $${each.name}`);
  const query = `${head} { ${call} ${selectionOf(field.type)} }`;
  return graphqlPost(JSON.stringify({ query, variables }));
}

export function graphqlPost(body: string, accept = 'application/json'): HttpRequest {
  const headers = { 'content-type': 'application/json', accept };
  return { method: 'POST', target: `/graphql?${TIMEOUT}`, headers, body };
}

function selectionOf(type: GraphQLType): string {
  const named = getNamedType(type);
  if (!isObjectType(named)) return '';
  const selected = Object.values(named.getFields()).filter(({ name }) => !UNSELECTED.has(name));
  return `{ ${selected.map((field) => `${field.name} ${selectionOf(field.type)}`).join(' ')} }`;
}

function membersOf(message: Fields, inputs: readonly Input[]): Fields {
  const named = (name: string | undefined) => inputs.find((each) => each.name === name);
  const members = Object.entries(message).map(([declared, value]) => {
    const camelCase = declared.replaceAll(/_(.)/g, (_all, letter: string) => letter.toUpperCase());
    const input = named(RENAMED[declared]) ?? named(camelCase);
    if (input === undefined) throw new Error(`GraphQL has no input for ${declared}`);
    return [input.name, inputOf(value, input.type)] as const;
  });
  return Object.fromEntries(members);
}

function inputOf(given: unknown, type: GraphQLType): unknown {
  const named = getNamedType(type);
  if (Array.isArray(given)) return given.map((item) => inputOf(item, named));
  if (named.name === 'JSON') return JSON.parse(given as string);
  if (named.name === 'TagInput') {
    return Object.entries(given as Fields).map(([name, value]) => ({ name, value }));
  }
  if (!isInputObjectType(named)) return given;
  return membersOf(given as Fields, Object.values(named.getFields()));
}
