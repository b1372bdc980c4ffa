import { readFileSync } from 'node:fs';
import { RELEASE } from '../src/http/older-gateway.ts';
import { type Fetch, KvClient } from '../src/index.ts';

test('the clients know their own release', () => {
  const read = (path: string) => readFileSync(new URL(path, import.meta.url), 'utf8');
  expect(JSON.parse(read('../package.json'))).toMatchObject({ version: RELEASE });
  expect(read('../../python/kvstore/_answers.py')).toContain(`RELEASE = '${RELEASE}'`);
});

test.each([
  [undefined, { code: 'INVALID_ARGUMENT' }, true],
  ['0.7.9', { code: 'ROUTE_NOT_FOUND' }, true],
  [undefined, { code: 'CONDITION_FAILED' }, true],
  [undefined, { code: 'CONDITION_FAILED', reason: 'mismatch' }, false],
  [undefined, { code: 'PERMISSION_DENIED' }, false],
  [RELEASE, { code: 'INVALID_ARGUMENT' }, false],
  ['0.100.0', { code: 'ROUTE_NOT_FOUND' }, false],
])('a gateway of %s that answers %j needs an upgrade: %s', async (release, problem, expected) => {
  const headers = new Headers({ 'content-type': 'application/problem+json' });
  if (release !== undefined) headers.set('kv-release', release);
  const fetch: Fetch = () => Promise.resolve(Response.json(problem, { status: 400, headers }));
  const message = await new KvClient('gateway', { fetch }).call('Status', {}).catch(String);
  expect((message as string).includes('upgrade the gateway')).toBe(expected);
});
