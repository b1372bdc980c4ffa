/** Our GraphQL API, as an application uses it: constant documents with variables. */
import { type Operation, RANGE_KEYS, rangeStart, type RestRequest, VALUE_SLOT } from './dialect.ts';

export const GRAPHQL_OPERATIONS = ['put', 'get', 'range'] as const;

/** `value` is the field for bytes, in base64. */
type ValueField = 'text' | 'value';

export function graphqlRequests(field: ValueField, fillings: readonly Buffer[]) {
  return (operation: Operation, key: string): RestRequest => {
    const body = JSON.stringify(callOf(operation, key, field));
    return { method: 'POST', path: '/graphql', body, contentType: 'application/json', fillings };
  };
}

interface GraphqlData {
  readonly key?: Partial<Record<ValueField, string>> | null;
  readonly put?: unknown;
}

/** Throws for errors, which GraphQL reports with status 200. */
export function graphqlData(body: Buffer): GraphqlData {
  const { data, errors } = JSON.parse(body.toString()) as { data: GraphqlData; errors?: unknown };
  if (errors !== undefined) throw new Error(`GraphQL answered ${JSON.stringify(errors)}`);
  return data;
}

/** The value in the answer to a get, or none for a put. */
export function graphqlValues(body: Buffer): readonly Buffer[] {
  const { text, value } = graphqlData(body).key ?? {};
  if (text !== undefined) return [Buffer.from(text)];
  return value === undefined ? [] : [Buffer.from(value, 'base64')];
}

function callOf(operation: Operation, key: string, field: ValueField): object {
  // The same fields that etcd returns for a key.
  const entry = `{ key ${field} version createRevision modRevision }`;
  switch (operation) {
    case 'put':
      return {
        query: 'mutation ($input: PutInput!) { put(input: $input) { version revision } }',
        variables: { input: { key, [field]: VALUE_SLOT } },
      };
    case 'get':
      return { query: `query ($key: String!) { key(key: $key) ${entry} }`, variables: { key } };
    case 'range':
      return {
        query: `query ($start: String) { keys(start: $start, first: ${RANGE_KEYS}) { nodes ${entry} } }`,
        variables: { start: rangeStart(operation, key) },
      };
    default:
      throw new Error(`no GraphQL workload for ${operation}`);
  }
}
