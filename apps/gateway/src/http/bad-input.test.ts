import 'reflect-metadata';
import type { ErrorCode } from '@kvstore/contract';
import {
  gatewayForAllTests,
  parseAnswer,
  type Answer,
  problemOf,
  type RequestOptions,
} from '../../test-support/gateway-harness.ts';

const KEYS = '/api/v1/keys/';
const gateway = gatewayForAllTests();

afterEach(() => {
  expect(gateway.logged).toEqual([]);
});

type Case = [what: string, path: string, code: ErrorCode, detail: RegExp, init?: RequestOptions];

const put = (
  headers: Record<string, string> = {},
  body: string | Uint8Array = 'v',
): RequestOptions => ({ method: 'PUT', body, headers });

const cases: Case[] = [
  ['an empty key', KEYS, 'INVALID_ARGUMENT', /key is empty/, put()],
  ['an empty key on GET', `${KEYS}?namespace=x`, 'INVALID_ARGUMENT', /key is empty/],
  [
    'a listing with a slash too many',
    `${KEYS}?prefix=a`,
    'INVALID_ARGUMENT',
    /key is empty.*omit the trailing slash/,
  ],
  [
    'a delete of many keys with a slash too many',
    `${KEYS}?prefix=a`,
    'INVALID_ARGUMENT',
    /key is empty.*omit the trailing slash/,
    { method: 'DELETE' },
  ],
  [
    'a prefix in the query of a watch',
    '/api/v1/watch/?prefix=a',
    'INVALID_ARGUMENT',
    /prefix belongs in the path/,
  ],
  [
    'a watch of a prefix and a key',
    '/api/v1/watch/a?key=b',
    'INVALID_ARGUMENT',
    /one of the three/,
  ],
  ['a lease without a body', '/api/v1/leases', 'INVALID_ARGUMENT', /empty/, { method: 'POST' }],
  [
    'a method that a route with a name in its path does not have',
    '/api/v1/leases/1/keep-alive',
    'METHOD_NOT_ALLOWED',
    /POST/,
  ],
  [
    'a byte in the query that is not percent-encoded',
    '/api/v1/keys?prefix=\xe9',
    'INVALID_ARGUMENT',
    /must be percent-encoded/,
  ],
  ['a key over the limit', KEYS + 'k'.repeat(1025), 'KEY_TOO_LONG', /1025 bytes/, put()],
  [
    'a key over the limit in bytes, not characters',
    KEYS + '%C3%A9'.repeat(513),
    'KEY_TOO_LONG',
    /1026 bytes/,
  ],
  ['a percent sign alone', `${KEYS}a%`, 'INVALID_ARGUMENT', /percent-encoded/],
  ['a percent sign before no digits', `${KEYS}%zz`, 'INVALID_ARGUMENT', /percent-encoded/],
  ['a byte that is not UTF-8', `${KEYS}%ff`, 'INVALID_ARGUMENT', /UTF-8/],
  ['overlong UTF-8', `${KEYS}%c0%af`, 'INVALID_ARGUMENT', /UTF-8/],
  ['a surrogate', `${KEYS}%ed%a0%80`, 'INVALID_ARGUMENT', /UTF-8/],
  ['a byte that is not percent-encoded', `${KEYS}\xe9`, 'INVALID_ARGUMENT', /well-formed/],
  ['a fragment', `${KEYS}a#b`, 'INVALID_ARGUMENT', /%23/],
  [
    'a namespace with a capital',
    `${KEYS}a?namespace=Default`,
    'INVALID_ARGUMENT',
    /namespace must match/,
  ],
  ['an empty namespace', `${KEYS}a?namespace=`, 'INVALID_ARGUMENT', /namespace must match/],
  [
    'a namespace too long',
    `${KEYS}a?namespace=${'n'.repeat(64)}`,
    'INVALID_ARGUMENT',
    /namespace must match/,
  ],
  [
    'an unknown parameter',
    `${KEYS}a?namspace=x`,
    'INVALID_ARGUMENT',
    /"namspace"; the nearest is "namespace"/,
  ],
  [
    'a parameter of another method',
    `${KEYS}a?ttl=1s`,
    'INVALID_ARGUMENT',
    /Unknown query parameter "ttl"/,
  ],
  [
    'a parameter named like a property',
    `${KEYS}a?__proto__=1`,
    'INVALID_ARGUMENT',
    /Unknown query parameter/,
  ],
  [
    'a parameter in the wrong case',
    `${KEYS}a?Namespace=x`,
    'INVALID_ARGUMENT',
    /nearest is "namespace"/,
  ],
  [
    'a parameter given twice',
    `${KEYS}a?namespace=x&namespace=x`,
    'INVALID_ARGUMENT',
    /given twice/,
  ],
  ['a query that is not UTF-8', `${KEYS}a?namespace=%ff`, 'INVALID_ARGUMENT', /query is not/],
  ['a query with a stray percent sign', `${KEYS}a?namespace=%`, 'INVALID_ARGUMENT', /query is not/],
  ['a lease that is none', `${KEYS}a?lease=x`, 'INVALID_ARGUMENT', /lease must be/, put()],
  ['a lease that is not there', `${KEYS}a?lease=1`, 'LEASE_NOT_FOUND', /no such lease/, put()],
  ['a lease and a time to live', `${KEYS}a?lease=1&ttl=5s`, 'INVALID_ARGUMENT', /not both/, put()],
  ...['0', '-1', '1.5ms', '', '9223372036854775808', '1y', '1 s', '36501d'].map((ttl): Case => [
    `the time to live "${ttl}"`,
    `${KEYS}a?ttl=${encodeURIComponent(ttl)}`,
    'INVALID_ARGUMENT',
    /ttl|time to live/,
    put(),
  ]),
  ...['0', '61s', '-1', 'x', ''].map((timeout): Case => [
    `the timeout "${timeout}"`,
    `${KEYS}a?timeout=${timeout}`,
    'INVALID_ARGUMENT',
    /timeout/,
  ]),
  ...['-1', '1.0', '1e3', '0x1', 'NaN', '', '9007199254740992'].map((version): Case => [
    `the version "${version}"`,
    `${KEYS}a?if_version=${version}`,
    'INVALID_ARGUMENT',
    /if_version/,
    put(),
  ]),
  ['a revision that is no number', `${KEYS}a?revision=now`, 'INVALID_ARGUMENT', /revision/],
  ['an unknown consistency', `${KEYS}a?consistency=strong`, 'INVALID_ARGUMENT', /consistency/],
  [
    'a session without a revision',
    `${KEYS}a?consistency=session`,
    'INVALID_ARGUMENT',
    /min_revision/,
  ],
  [
    'a strictness that is no truth value',
    `${KEYS}a?strict=yes`,
    'INVALID_ARGUMENT',
    /strict/,
    { method: 'DELETE' },
  ],
  ['a tag without a value', `${KEYS}a?tag=x`, 'INVALID_ARGUMENT', /tag=name=value/, put()],
  ['a tag name with a capital', `${KEYS}a?tag=X=1`, 'INVALID_ARGUMENT', /tag name/, put()],
  ['an empty tag name', `${KEYS}a?tag==1`, 'INVALID_ARGUMENT', /tag name/, put()],
  [
    'a tag value too long',
    `${KEYS}a?tag=x=${'%C3%A9'.repeat(129)}`,
    'INVALID_ARGUMENT',
    /256 bytes/,
    put(),
  ],
  ['a tag given twice', `${KEYS}a?tag=x=1&tag=x=2`, 'INVALID_ARGUMENT', /given twice/, put()],
  [
    'too many tags',
    `${KEYS}a?${Array.from({ length: 17 }, (_, i) => `tag=t${i}=1`).join('&')}`,
    'INVALID_ARGUMENT',
    /16 tags/,
    put(),
  ],
  [
    'a content type too long',
    `${KEYS}a`,
    'INVALID_ARGUMENT',
    /content type/,
    put({ 'content-type': 'a'.repeat(256) }),
  ],
  [
    'a content type with a control character',
    `${KEYS}a`,
    'INVALID_ARGUMENT',
    /content type/,
    put({ 'content-type': 'a\tb' }),
  ],
  [
    'a content type that is not ASCII',
    `${KEYS}a`,
    'INVALID_ARGUMENT',
    /content type/,
    put({ 'content-type': '\xe9' }),
  ],
  [
    'an idempotency key too long',
    `${KEYS}a`,
    'INVALID_ARGUMENT',
    /idempotency key/,
    put({ 'idempotency-key': 'k'.repeat(256) }),
  ],
  [
    'an empty idempotency key',
    `${KEYS}a`,
    'INVALID_ARGUMENT',
    /idempotency key/,
    put({ 'idempotency-key': '' }),
  ],
  [
    'a compressed body',
    `${KEYS}a`,
    'INVALID_ARGUMENT',
    /Content-Encoding/,
    put({ 'content-encoding': 'gzip, br' }),
  ],
  [
    'a part of a value',
    `${KEYS}a`,
    'INVALID_ARGUMENT',
    /Content-Range/,
    put({ 'content-range': 'bytes 0-0/5' }),
  ],
  [
    'a condition by date',
    `${KEYS}a`,
    'INVALID_ARGUMENT',
    /If-Match/,
    put({ 'if-unmodified-since': 'Fri, 02 Jan 2026 03:04:05 GMT' }),
  ],
  [
    'a value over the limit',
    `${KEYS}a`,
    'VALUE_TOO_LARGE',
    /16777217 bytes, the limit is 16777216/,
    put({}, new Uint8Array(16 * 1024 * 1024 + 1)),
  ],
  ...[
    '1',
    'w/"1"',
    'W/1',
    'W/ "1"',
    '"1-"',
    '"1-2"',
    '"1gzip"',
    '"-gzip"',
    '"a"',
    '"0"',
    '"01"',
    '"1" "2"',
    '"1",',
    '',
    '*, "1"',
    '"-1"',
    '"9007199254740993"',
    'W/*',
  ].flatMap((tag): Case[] => [
    [`If-Match: ${tag}`, `${KEYS}a`, 'INVALID_ARGUMENT', /If-Match/, put({ 'if-match': tag })],
    [
      `If-None-Match: ${tag}`,
      `${KEYS}a`,
      'INVALID_ARGUMENT',
      /If-None-Match/,
      put({ 'if-none-match': tag }),
    ],
  ]),
  ...['1', 'w/"1"', 'W/1', 'W/ "1"', '"1" "2"', '"1",', '', '*, "1"', 'W/*', '"a b"', '"a'].map(
    (tag): Case => [
      `a read with If-None-Match: ${tag}`,
      `${KEYS}a`,
      'INVALID_ARGUMENT',
      /If-None-Match/,
      { headers: { 'if-none-match': tag } },
    ],
  ),
  [
    'too many entity tags',
    `${KEYS}a`,
    'INVALID_ARGUMENT',
    /64 revisions/,
    put({ 'if-match': Array.from({ length: 65 }, (_, i) => `"${i + 1}"`).join(',') }),
  ],
  [
    'an unknown view',
    `${KEYS}a`,
    'NOT_ACCEPTABLE',
    /entry\+json/,
    { headers: { accept: 'application/vnd.kvstore.value+json' } },
  ],
  [
    'a status that is not JSON',
    '/api/v1/admin/status',
    'NOT_ACCEPTABLE',
    /application\/json/,
    { headers: { accept: 'text/html' } },
  ],
  [
    'an unknown parameter of status',
    '/api/v1/admin/status?x=1',
    'INVALID_ARGUMENT',
    /"x"; this route accepts only .*timeout/,
  ],
  ['an unknown route', '/api/v1/nothing', 'ROUTE_NOT_FOUND', /no such route/],
  ['the root', '/', 'ROUTE_NOT_FOUND', /no such route/],
  ['a route in the wrong case', '/API/v1/keys/a', 'ROUTE_NOT_FOUND', /no such route/],
  ['a route with a doubled slash', '/api//v1/keys/a', 'ROUTE_NOT_FOUND', /no such route/],
  [
    'a method a key does not have',
    `${KEYS}a`,
    'METHOD_NOT_ALLOWED',
    /DELETE, GET, HEAD, PATCH, PUT/,
    { method: 'POST', body: 'x' },
  ],
  ['a patch without a ttl', `${KEYS}a`, 'INVALID_ARGUMENT', /ttl is missing/, { method: 'PATCH' }],
  [
    'a method of WebDAV',
    `${KEYS}a`,
    'METHOD_NOT_ALLOWED',
    /DELETE, GET, HEAD, PATCH, PUT/,
    { method: 'PROPFIND' },
  ],
  [
    'a method a listing does not have',
    '/api/v1/keys',
    'METHOD_NOT_ALLOWED',
    /DELETE, GET/,
    { method: 'PUT' },
  ],
  ['a listing deleted whole', '/api/v1/keys', 'INVALID_ARGUMENT', /prefix/, { method: 'DELETE' }],
];

const statusOf: Partial<Record<ErrorCode, number>> = {
  INVALID_ARGUMENT: 400,
  KEY_TOO_LONG: 400,
  LEASE_NOT_FOUND: 404,
  ROUTE_NOT_FOUND: 404,
  METHOD_NOT_ALLOWED: 405,
  NOT_ACCEPTABLE: 406,
  VALUE_TOO_LARGE: 413,
};

// Fill in the default: if a case has no fifth element, jest would pass its own callback instead.
const complete = cases.map(
  ([what, path, code, detail, init = {}]) => [what, path, code, detail, init] as const,
);

test.each(complete)(
  '%s is refused as a problem document',
  async (_what, path, code, detail, init) => {
    const answer = await gateway.request(path, init);
    expect(same(await gateway.request(path, init, 'node'))).toEqual(same(answer));
    const problem = problemOf(answer);
    expect([problem.code, problem.status]).toEqual([code, statusOf[code]]);
    expect(problem.detail).toMatch(detail);
    if (code === 'METHOD_NOT_ALLOWED')
      expect(problem.detail).toContain(answer.headers['allow'] ?? 'no Allow');
  },
);

/** The parts of an answer that must be the same from both edges. */
function same({ status, headers, text }: Answer): object {
  const { 'x-request-id': id = '', date: _, connection: __, 'keep-alive': ___, ...rest } = headers;
  // The ids are counted, so two answers can have ids of different lengths.
  const lengthWithoutId = Number(rest['content-length']) - (text.includes(id) ? id.length : 0);
  return {
    status,
    rest: { ...rest, 'content-length': lengthWithoutId },
    text: text.replace(id, 'ID'),
  };
}

test('a transfer coding other than chunked is refused', async () => {
  const answer = parseAnswer(
    Buffer.from(
      await gateway.exchange(
        `PUT ${KEYS}a HTTP/1.1\r\nhost: x\r\nconnection: close\r\ntransfer-encoding: gzip, chunked\r\n\r\n0\r\n\r\n`,
      ),
      'latin1',
    ),
  );
  expect(problemOf(answer)).toMatchObject({ status: 400, code: 'INVALID_ARGUMENT' });
});

test('a client that disconnects in the middle of a body does not disturb the others', async () => {
  const { connect } = await import('node:net');
  const socket = connect(gateway.gateway.httpPort, '127.0.0.1');
  await new Promise<void>((resolve) =>
    socket.write(`PUT ${KEYS}left HTTP/1.1\r\nhost: x\r\ncontent-length: 100\r\n\r\nab`, () =>
      resolve(),
    ),
  );
  const gone = new Promise<void>((resolve) => socket.once('close', () => resolve()));
  socket.destroy();
  await gone;
  expect(problemOf(await gateway.request(`${KEYS}left`)).code).toBe('KEY_NOT_FOUND');
});

test.each([
  ['at the hot edge', 'PUT', 'content-length: 1\r\n\r\nv'],
  ['through node:http', 'PUT', 'transfer-encoding: chunked\r\n\r\n1\r\nv\r\n0\r\n\r\n'],
])('a pipelined read sees the write before it, %s', async (where, method, body) => {
  const path = `${KEYS}piped-${where.length}`;
  const get = `GET ${path} HTTP/1.1\r\nhost: x\r\n`;
  const write = `${method} ${path} HTTP/1.1\r\nhost: x\r\n${body}`;
  const received = await gateway.exchange(
    `${get}\r\n${write}${get}\r\nDELETE ${path} HTTP/1.1\r\nhost: x\r\n\r\n${get}connection: close\r\n\r\n`,
  );
  const statuses = [...received.matchAll(/HTTP\/1\.1 (\d+)/g)].map((match) => match[1]);
  expect(statuses).toEqual(['404', '201', '200', '204', '404']);
});

test('thousands of pipelined requests are answered in order', async () => {
  const count = 2_000;
  const requests = Array.from(
    { length: count },
    (_, i) =>
      `GET ${KEYS}missing HTTP/1.1\r\nhost: x\r\nx-request-id: r${i}\r\n${i === count - 1 ? 'connection: close\r\n' : ''}\r\n`,
  );
  const answers = await gateway.exchange(requests.join(''));
  const ids = [...answers.matchAll(/x-request-id: r(\d+)/g)].map((match) => Number(match[1]));
  expect(ids).toEqual(Array.from({ length: count }, (_, i) => i));
});

const putting = (fields: object) => ({
  operations: [{ type: 'put', key: 'a', value: 'v', ...fields }],
});

test.each<[request: string, field: string, body?: object]>([
  ['POST transaction', 'operations[0].ttl_seconds', putting({ ttl_seconds: -1 })],
  ['POST transaction', 'operations[0].key', putting({ key: '' })],
  [
    'POST transaction',
    'operations[0].key',
    putting({ key: '', conditions: [{ if_exists: true }] }),
  ],
  ['POST transaction', 'operations[0].json', putting({ json: 1 })],
  ['POST transaction', 'operations[0].ttlSeconds', putting({ ttlSeconds: 1 })],
  ['GET keys/a?namespace=', 'namespace'],
  ['GET keys?namespace=A', 'namespace'],
  ['GET keys?cursor=zz', 'cursor'],
  ['GET keys?limt=5', 'limt'],
  ['DELETE admin/sinks/A_B', 'name'],
  ['PUT admin/roles/r', 'permissions[1]', { permissions: ['kvstore:read', 'kvstore:raed'] }],
])('the problem of %s names the field %s', async (...[request, field, body]) => {
  const [method = '', path] = request.split(' ');
  const headers = { 'content-type': 'application/json' };
  const init = body === undefined ? { method } : { method, headers, body: JSON.stringify(body) };
  expect(problemOf(await gateway.request(`/api/v1/${path}`, init))).toMatchObject({ field });
});
