/** `GET /keys/{key}?wait=` with `If-None-Match`, for clients that can only send simple requests. */
import 'reflect-metadata';
import {
  gatewayForAllTests,
  type HttpEdge,
  problemOf,
} from '../../../test-support/gateway-harness.ts';

const gateway = gatewayForAllTests();

beforeEach(async () => {
  gateway.client.clear();
  await gateway.put('/api/v1/keys/k', 'old');
});

const KEY = '/api/v1/keys/k';
const seen = { headers: { 'if-none-match': '"1"' } };

test.each<HttpEdge>(['hot', 'node'])(
  'the answer is sent when the key changes (%s)',
  async (edge) => {
    const answer = gateway.request(`${KEY}?wait=60s`, seen, edge);
    await gateway.put('/api/v1/keys/other');
    await gateway.put(KEY, 'new');
    expect(await answer).toMatchObject({ status: 200, text: 'new' });
    expect((await answer).headers['etag']).toBe('"3"');
  },
);

test('a key that is deleted during the wait is answered as not found', async () => {
  const answer = gateway.request(`${KEY}?wait=60s`, seen);
  await gateway.request(KEY, { method: 'DELETE' });
  expect(problemOf(await answer).code).toBe('KEY_NOT_FOUND');
});

test('a different ETag is answered at once, and an unchanged key gets 304 when the wait ends', async () => {
  const other = { headers: { 'if-none-match': '"9"' } };
  expect((await gateway.request(`${KEY}?wait=60s`, other)).status).toBe(200);
  expect((await gateway.request(`${KEY}?wait=50ms`, seen)).status).toBe(304);
});

test.each([
  ['wait=61s', seen, /at most 60 s/],
  ['wait=1s', {}, /If-None-Match/],
  ['wait=1s&revision=1', seen, /revision/],
  ['wait=soon', seen, /duration/],
])('%s is refused', async (query, init, detail) => {
  const problem = problemOf(await gateway.request(`${KEY}?${query}`, init));
  expect(problem).toMatchObject({
    code: 'INVALID_ARGUMENT',
    detail: expect.stringMatching(detail),
  });
});
