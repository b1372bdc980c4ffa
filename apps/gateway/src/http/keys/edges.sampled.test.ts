/**
 * Compares the two edges of REST. Both get the same requests, and every answer must be the same.
 */
import 'reflect-metadata';
import { amount } from '@kvstore/testing';
import * as fc from 'fast-check';
import {
  GatewayHarness,
  type Answer,
  type RequestOptions,
} from '../../../test-support/gateway-harness.ts';
import { postedJson } from '../json/posted-json.test-support.ts';
import { HotExchange, NodeExchange } from './key-exchange.ts';
import { KeyRoutes } from './key-routes.ts';

interface Step {
  readonly path: string;
  readonly init: RequestOptions;
}

const key = fc.constantFrom(
  'a',
  'b',
  'a/b',
  'caf%C3%A9',
  '%F0%9F%98%80',
  'x%2Fy',
  '%ff',
  '%',
  'a;b',
  '..',
);
const parameter = fc.constantFrom(
  'namespace=other',
  'ttl=1h',
  'ttl=0',
  'tag=x=1',
  'tag=team=%C3%A9+b',
  'if_version=1',
  'if_version=0',
  'lease=1',
  'timeout=1s',
  'revision=1',
  'revision=99',
  'consistency=eventual',
  'min_revision=1',
  'strict=true',
  'nonsense=1',
  'namespace=%ff',
  'namespace',
  '',
  'ttl=1500ms',
);
const header = fc.constantFrom<readonly [string, string]>(
  ['if-match', '*'],
  ['If-Match', '"1"'],
  ['if-match', 'W/"1"'],
  ['if-none-match', '*'],
  ['if-none-match', 'W/"1"'],
  ['if-none-match', '"2-gzip"'],
  ['If-None-Match', '"1", "2"'],
  ['accept', 'application/vnd.kvstore.entry+json'],
  ['Accept', '*/*'],
  ['accept', 'application/vnd.kvstore.other'],
  ['content-type', 'text/plain; charset=utf-8'],
  ['content-encoding', 'gzip'],
  ['content-encoding', 'identity'],
  ['content-range', 'bytes 0-0/5'],
  ['idempotency-key', 'once'],
  ['idempotency-key', ''],
  ['if-unmodified-since', 'Fri, 02 Jan 2026 03:04:05 GMT'],
  ['x-request-id', 'mine-1'],
  ['X-Request-Id', 'with space'],
  ['user-agent', 'test'],
);
const body = fc.oneof(
  fc.constantFrom('', 'text', '\u00e9', '{"a":1}'),
  fc.uint8Array({ maxLength: 300 }),
  fc.constantFrom(9_000, 70_000).map((size) => new Uint8Array(size).fill(0xe9)),
);
const step: fc.Arbitrary<Step> = fc
  .record({
    method: fc.constantFrom('PUT', 'PUT', 'GET', 'GET', 'HEAD', 'DELETE'),
    key,
    query: fc.array(parameter, { maxLength: 2 }),
    headers: fc.uniqueArray(header, { maxLength: 3, selector: ([name]) => name.toLowerCase() }),
    body,
  })
  .map(({ method, key: name, query, headers, body: value }) => ({
    path: `/api/v1/keys/${name}${query.length === 0 ? '' : `?${query.join('&')}`}`,
    init: {
      method,
      headers: Object.fromEntries(headers),
      ...(method === 'PUT' && { body: value }),
    },
  }));

const posted: fc.Arbitrary<Step> = postedJson.map(({ path, headers, body: text }) => ({
  path,
  init: { method: 'POST', headers, body: text },
}));

const listed: fc.Arbitrary<Step> = fc
  .record({
    path: fc.constantFrom('keys', 'keys', 'keys', 'keys', 'keys;a', 'keysa'),
    query: fc.array(
      fc.constantFrom(
        'limit=1',
        'limit=1001',
        'prefix=a',
        'prefix=%ff',
        'start=b',
        'delimiter=/',
        'cursor=x',
        'reverse=true',
        'keys_only=true',
        'count_only=true',
        'revision=99',
        'nonsense=1',
        '%',
      ),
      { maxLength: 2 },
    ),
    accept: fc.constantFrom('*/*', 'application/json', 'application/x-ndjson', 'text/plain'),
    headers: fc.uniqueArray(header, { maxLength: 1 }),
  })
  .map(({ path, query, accept, headers }) => ({
    path: `/api/v1/${path}${query.length === 0 ? '' : `?${query.join('&')}`}`,
    init: { headers: { accept, ...Object.fromEntries(headers) } },
  }));

/**
 * Removes what differs between any two requests, and between connections that stay open and that
 * end.
 */
function comparable({ status, headers, body: bytes }: Answer): object {
  const { date: _, connection: __, 'keep-alive': ___, ...rest } = headers;
  const generated = /[0-9a-f]{12}-[0-9a-z]+/g;
  const lines = Object.entries(rest).map((line) => line.join(': ').replace(generated, 'ID'));
  // Ids become longer, and with them the problems that contain them.
  const isProblem = headers['content-type'] === 'application/problem+json';
  return {
    status,
    lines: isProblem ? lines.filter((line) => !line.startsWith('content-length')) : lines,
    body: bytes.toString('latin1').replace(generated, 'ID'),
  };
}

test.each([
  ['requests about one key', step, amount(50, 150)],
  ['transactions and batches', posted, amount(20, 60)],
  ['listings', fc.oneof(step, listed, listed), amount(15, 30)],
])('any sequence of %s gets the same answers from both edges', async (_name, request, numRuns) => {
  const hot = await new GatewayHarness().start();
  const node = await new GatewayHarness().start();
  try {
    const histories = fc.array(request, { minLength: 1, maxLength: 12 });
    await fc.assert(
      fc.property(histories, async (steps) => {
        for (const { path, init } of steps) {
          const [found, expected] = await Promise.all([
            hot.request(path, init, 'hot'),
            node.request(path, init, 'node'),
          ]);
          expect(comparable(found)).toEqual(comparable(expected));
        }
      }),
      { numRuns },
    );
  } finally {
    await hot.close();
    await node.close();
  }
});

test('the test requests really reach two different edges', async () => {
  const get = jest.spyOn(KeyRoutes.prototype, 'get');
  const gateway = await new GatewayHarness().start();
  try {
    await gateway.request('/api/v1/keys/a', {}, 'hot');
    await gateway.request('/api/v1/keys/a', {}, 'node');
    const exchanges = get.mock.calls.map(([exchange]) => exchange);
    expect(exchanges).toEqual([expect.any(HotExchange), expect.any(NodeExchange)]);
  } finally {
    get.mockRestore();
    await gateway.close();
  }
});

test('a transaction takes the hot edge, unless a page of another origin has sent it', async () => {
  const respond = jest.spyOn(HotExchange.prototype, 'respond');
  const gateway = await new GatewayHarness().start();
  const post = (headers: Record<string, string>): Promise<Answer> =>
    gateway.request('/api/v1/transaction', {
      method: 'POST',
      headers,
      body: '{"operations":[{"type":"put","key":"a","value":""}]}',
    });
  try {
    expect((await post({ 'sec-fetch-site': 'cross-site' })).status).toBe(403);
    expect(respond).not.toHaveBeenCalled();
    expect((await post({ 'content-type': 'application/json' })).status).toBe(200);
    expect(respond).toHaveBeenCalledTimes(1);
  } finally {
    respond.mockRestore();
    await gateway.close();
  }
});

test('a page of a listing takes the hot edge, and a stream does not', async () => {
  const respond = jest.spyOn(HotExchange.prototype, 'respond');
  const gateway = await new GatewayHarness().start();
  try {
    const headers = { accept: 'application/x-ndjson' };
    expect((await gateway.request('/api/v1/keys', { headers }, 'hot')).status).toBe(200);
    expect(respond).not.toHaveBeenCalled();
    expect((await gateway.request('/api/v1/keys?limit=1', {}, 'hot')).status).toBe(200);
    expect(respond).toHaveBeenCalledTimes(1);
  } finally {
    respond.mockRestore();
    await gateway.close();
  }
});
