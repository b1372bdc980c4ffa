import type { IncomingMessage } from 'node:http';
import { CorsPolicy } from './cross-origin.ts';

const PAGE = 'http://127.0.0.1:3000';
const KEY = '/api/v1/keys/a';

function request(method: string, url: string, headers: Record<string, string>): IncomingMessage {
  return { method, url, headers } as unknown as IncomingMessage;
}

function allowed(origins: readonly string[], origin: string, target = KEY): string | undefined {
  const fields = new CorsPolicy(origins).fieldsFor(origin, target);
  const at = fields.indexOf('access-control-allow-origin');
  return at === -1 ? undefined : fields[at + 1];
}

test('a named origin may use every route, another one none', () => {
  for (const target of [KEY, '/api/v1/admin/members']) {
    expect(allowed([PAGE], PAGE, target)).toBe(PAGE);
    for (const other of ['http://127.0.0.1:3001', 'http://127.0.0.1:30000', 'null', '*', '']) {
      expect(allowed([PAGE], other, target)).toBeUndefined();
    }
  }
});

test.each(['/api/v1/admin/status', '/api/v1/%61dmin/leader', 'http://x/api/v1/admin/leader', '/%'])(
  '* does not open %s',
  (target) => {
    expect(allowed(['*'], PAGE, target)).toBeUndefined();
    expect(allowed(['*', PAGE], PAGE, target)).toBe(PAGE);
  },
);

test('* opens keys, whatever they are called', () => {
  for (const target of [KEY, `${KEY}%2Fapi/v1/admin`, '/readyz?/api/v1/admin']) {
    expect(allowed(['*'], PAGE, target)).toBe('*');
  }
});

test('responses have Vary: Origin, even if the request has no origin', () => {
  expect(new CorsPolicy([PAGE]).fieldsFor(undefined, KEY)).toEqual(['vary', 'Origin']);
  expect(new CorsPolicy(['*']).fieldsFor(undefined, KEY)).toEqual([]);
  expect(new CorsPolicy([]).fieldsFor(PAGE, KEY)).toEqual([]);
});

test.each<[boolean, Record<string, string>]>([
  [true, { origin: 'http://kv.test:8080' }],
  [true, { origin: 'http://kv.test', host: 'KV.test:80' }],
  [true, { origin: 'http://proxy.test', 'x-forwarded-host': 'proxy.test, inner' }],
  [true, { origin: PAGE }],
  [false, { origin: 'http://other.test:8080' }],
  [false, { origin: 'http://kv.test:3000' }],
  [false, { origin: 'http://other.test', 'x-forwarded-host': 'proxy.test' }],
  [false, { origin: 'null' }],
])('without Sec-Fetch-Site, a write passes (%p) by its origin: %j', (passes, headers) => {
  for (const method of ['POST', 'PUT', 'PATCH', 'DELETE']) {
    const sent = request(method, KEY, { host: 'kv.test:8080', ...headers });
    expect(new CorsPolicy([PAGE]).refusalOf(sent) === undefined).toBe(passes);
  }
});

test('a POST that a browser sends without a preflight is refused, unless its origin is allowed', () => {
  const leader = '/api/v1/admin/leader';
  const headers = { origin: PAGE, 'sec-fetch-site': 'same-site' };
  for (const origins of [[], ['*'], ['http://127.0.0.1:3001']]) {
    const crossOrigin = new CorsPolicy(origins);
    expect(crossOrigin.refusalOf(request('POST', leader, headers))?.code).toBe('PERMISSION_DENIED');
    for (const site of ['same-origin', 'none']) {
      const own = { ...headers, 'sec-fetch-site': site };
      expect(crossOrigin.refusalOf(request('POST', leader, own))).toBeUndefined();
    }
    expect(crossOrigin.refusalOf(request('POST', leader, {}))).toBeUndefined();
  }
  expect(new CorsPolicy([PAGE]).refusalOf(request('POST', leader, headers))).toBeUndefined();
});
