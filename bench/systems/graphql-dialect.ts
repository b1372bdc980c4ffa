/** Our GraphQL API, as an application uses it: constant documents with variables. */
import { type Operation, RANGE_KEYS, rangeStart, type RestRequest, VALUE } from './dialect.ts';

export const GRAPHQL_OPERATIONS = ['put', 'get', 'range'] as const;

/** The same fields that etcd returns for a key. */
const ENTRY = '{ key text version createRevision modRevision }';

export function graphqlRequest(operation: Operation, key: string): RestRequest {
  const body = JSON.stringify(callOf(operation, key));
  return { method: 'POST', path: '/graphql', body, contentType: 'application/json' };
}

function callOf(operation: Operation, key: string): object {
  switch (operation) {
    case 'put':
      return {
        query: 'mutation ($input: PutInput!) { put(input: $input) { version revision } }',
        variables: { input: { key, text: VALUE.toString() } },
      };
    case 'get':
      return { query: `query ($key: String!) { key(key: $key) ${ENTRY} }`, variables: { key } };
    case 'range':
      return {
        query: `query ($start: String) { keys(start: $start, first: ${RANGE_KEYS}) { nodes ${ENTRY} } }`,
        variables: { start: rangeStart(operation, key) },
      };
    default:
      throw new Error(`no GraphQL workload for ${operation}`);
  }
}
