/** Expresses a request in GraphQL, by the published schema. The document selects the fields of the answer. */
import type { OperationName } from '@kvstore/api';
import { getNamedType, type GraphQLType, isInputObjectType } from 'graphql';
import { fields } from '../../apps/gateway/test/access/operations.ts';
import { documentOf, type Input, schema } from '../support/workloads/graphql-documents.ts';
import type { HttpRequest } from './http-request.ts';
import { type Fields, TIMEOUT } from './rest-request.ts';

/** Names that the schema has in place of the declared ones. */
const RENAMED: Readonly<Record<string, string>> = { value: 'text', limit: 'first' };
/** Returns undefined if GraphQL does not have the operation. */
export function graphqlRequest(name: OperationName, request: Fields): HttpRequest | undefined {
  const [fieldName = ''] = Object.entries(fields).find(([, [served]]) => served === name) ?? [];
  const mutation = schema.getMutationType()?.getFields()[fieldName];
  const field = mutation ?? schema.getQueryType()?.getFields()[fieldName];
  if (field === undefined) return undefined;
  const variables = membersOf(mutation ? { input: request } : request, field.args);
  return graphqlPost(JSON.stringify({ query: documentOf(field, variables), variables }));
}

export function graphqlPost(body: string, accept = 'application/json'): HttpRequest {
  const headers = { 'content-type': 'application/json', accept };
  return { method: 'POST', target: `/graphql?${TIMEOUT}`, headers, body };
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
