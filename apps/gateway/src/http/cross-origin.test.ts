import 'reflect-metadata';
import { GatewayHarness, problemOf, type HttpEdge } from '../../test-support/gateway-harness.ts';

const PAGE = 'http://127.0.0.1:3000';
const OTHER = 'http://127.0.0.1:3001';
const KEY = '/api/v1/keys/a';
const EDGES: readonly HttpEdge[] = ['hot', 'node'];
const PREFLIGHT = { 'access-control-request-method': 'PUT' };
let gateway: GatewayHarness;

async function start(...origins: string[]): Promise<void> {
  gateway = await new GatewayHarness().start({}, origins);
  await gateway.put(KEY, 'hello', { 'content-type': 'text/plain' });
}

afterEach(() => gateway.close());

test('a page of an allowed origin sees answers, problems and their headers, another one does not', async () => {
  await start(PAGE);
  for (const edge of EDGES) {
    for (const path of [KEY, '/api/v1/keys/none', '/api/v1/admin/status', '/readyz', '/nothing']) {
      const answer = await gateway.request(path, { headers: { origin: PAGE } }, edge);
      expect([path, answer.headers['access-control-allow-origin']]).toEqual([path, PAGE]);
      expect(answer.headers['access-control-expose-headers']).toMatch(/\*.*ETag.*KV-Revision/);
      expect(answer.headers).not.toHaveProperty('access-control-allow-credentials');
      const other = await gateway.request(path, { headers: { origin: OTHER } }, edge);
      expect(other.headers).not.toHaveProperty('access-control-allow-origin');
      expect(other.headers['vary']).toContain('Origin');
    }
    const both = await gateway.exchange(
      `GET ${KEY} HTTP/1.1\r\nhost: a\r\norigin: ${PAGE}\r\nconnection: close\r\n\r\n`,
    );
    expect(both.toLowerCase()).toContain('\r\nvary: accept\r\n');
    expect(both.toLowerCase()).toContain('\r\nvary: origin\r\n');
  }
});

test('a preflight is answered for an allowed origin only', async () => {
  await start(PAGE);
  const ask = (origin: string) =>
    gateway.request(KEY, { method: 'OPTIONS', headers: { ...PREFLIGHT, origin } });
  const answer = await ask(PAGE);
  expect(answer.status).toBe(204);
  expect(answer.headers).toMatchObject({
    'access-control-allow-origin': PAGE,
    'access-control-allow-methods': expect.stringContaining('PUT') as string,
    'access-control-allow-headers': expect.stringMatching(/\*.*If-Match/) as string,
    vary: 'Origin',
  });
  const other = await ask(OTHER);
  expect(problemOf(other).code).toBe('METHOD_NOT_ALLOWED');
  expect(other.headers).not.toHaveProperty('access-control-allow-origin');
});

test('without the option no CORS headers are sent, as in released versions', async () => {
  await start();
  for (const edge of EDGES) {
    const answer = await gateway.request(KEY, { headers: { origin: PAGE } }, edge);
    expect(answer.headers['vary']).toBe('Accept');
    expect(Object.keys(answer.headers).filter((name) => name.startsWith('access-'))).toEqual([]);
  }
  const headers = { ...PREFLIGHT, origin: PAGE };
  expect((await gateway.request(KEY, { method: 'OPTIONS', headers })).status).toBe(405);
});

test('a wildcard allows subdomains with the same scheme and port, except on administrative routes', async () => {
  await start('https://*.example.com');
  const allowed = async (origin: string, path = KEY) =>
    (await gateway.request(path, { headers: { origin } })).headers['access-control-allow-origin'];
  for (const origin of ['https://pr-7.example.com', 'https://a.b.example.com']) {
    expect(await allowed(origin)).toBe(origin);
    expect(await allowed(origin, '/api/v1/admin/status')).toBeUndefined();
  }
  const others = [
    'https://example.com',
    'https://myexample.com',
    'http://a.example.com',
    'https://a.example.com:8443',
    'https://a.example.com.test',
    'https://*.example.com',
  ];
  for (const origin of others) expect(await allowed(origin)).toBeUndefined();
});
