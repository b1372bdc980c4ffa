/** Sends GraphQL requests to a gateway, and checks the properties common to all responses. */
import { errorRow, type ErrorCode } from '@kvstore/contract';
import type { Answer, GatewayHarness, RequestOptions } from './gateway-harness.ts';

export interface GraphqlError {
  readonly message: string;
  readonly path?: readonly (string | number)[];
  readonly locations?: readonly { readonly line: number; readonly column: number }[];
  readonly extensions: Readonly<Record<string, unknown>> & { readonly code: ErrorCode };
}

export interface GraphqlResult {
  readonly answer: Answer;
  readonly data: Readonly<Record<string, unknown>> | null | undefined;
  readonly errors: readonly GraphqlError[];
  /** Code of the first error, or OK. */
  readonly code: 'OK' | ErrorCode;
}

/** The time limit allows for a busy machine: the first request also loads the GraphQL edge. */
export function ask(
  gateway: GatewayHarness,
  query: string,
  variables?: object,
  more: { readonly headers?: Record<string, string>; readonly parameters?: string } = {},
): Promise<GraphqlResult> {
  return send(gateway, `/graphql${more.parameters ?? '?timeout=60s'}`, {
    method: 'POST',
    headers: { 'content-type': 'application/json', ...more.headers },
    body: JSON.stringify({ query, variables }),
  });
}

export async function send(
  gateway: GatewayHarness,
  path: string,
  init: RequestOptions,
): Promise<GraphqlResult> {
  const answer = await gateway.request(path, init);
  expect(answer.headers['content-type']).toMatch(
    /^application\/(graphql-response\+)?json; charset=utf-8$/,
  );
  const body = answer.json<Pick<GraphqlResult, 'data'> & { errors?: readonly GraphqlError[] }>();
  const { data, errors = [] } = body;
  for (const { message, extensions } of errors) {
    expect(extensions).toMatchObject({
      type: `urn:kvstore:error:${extensions.code}`,
      // A transaction conflict and a failed request condition share a code, but differ in status.
      status:
        extensions.code === 'CONDITION_FAILED' && message.startsWith('Nothing was changed')
          ? 409
          : errorRow(extensions.code).http,
      retryable: errorRow(extensions.code).retryable,
      detail: message,
      request_id: answer.headers['x-request-id'],
    });
    expect(message).not.toMatch(/(Type|Range|Reference)Error|\/src\/|node_modules/);
  }
  // Without data nothing has run, and the HTTP status is that of the error.
  expect(answer.status).toBe(data === undefined ? errors[0]?.extensions['status'] : 200);
  return { answer, data, errors, code: errors[0]?.extensions.code ?? 'OK' };
}
