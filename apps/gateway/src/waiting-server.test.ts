import 'reflect-metadata';
import { once } from 'node:events';
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { get } from 'node:http';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { failure } from '@kvstore/contract';
import type { ServiceStart } from '@kvstore/process';
import { WaitingServer } from './waiting-server.ts';

const TOKEN = 'a'.repeat(32);
const OWNER = { authorization: `Bearer ${TOKEN}` };
const INIT = '/api/v1/admin/init';

let folder: string;
let server: WaitingServer;
let origin: string;
let inits: number;

beforeEach(async () => {
  folder = mkdtempSync(join(tmpdir(), 'kvstore-waiting-'));
  const authTokenFile = join(folder, 'token');
  writeFileSync(authTokenFile, TOKEN);
  inits = 0;
  const start = {
    config: { host: '127.0.0.1', httpPort: 0, authTokenFile, tlsClientAuth: 'no_client_cert' },
  };
  server = await WaitingServer.open(start as unknown as ServiceStart, {
    refusal: () => failure('UNAVAILABLE', 'node-2 calls'),
    init: async () => ({ kind: 'initialized', founded: ++inits === 1 }),
  });
  origin = `http://127.0.0.1:${server.port}`;
});
afterEach(async () => {
  await server.close();
  rmSync(folder, { recursive: true });
});

test.each<[string, string, Record<string, string>, number]>([
  ['GET', '/livez', {}, 200],
  ['GET', '/readyz', {}, 503],
  ['PUT', '/api/v1/keys/a', {}, 401],
  ['PUT', '/api/v1/keys/a', { authorization: 'Basic YTpi' }, 503],
  ['POST', INIT, { authorization: 'Basic YTpi' }, 401],
  ['POST', INIT, {}, 401],
  ['POST', INIT, { authorization: `Bearer ${'b'.repeat(32)}` }, 401],
  ['POST', INIT, { ...OWNER, origin: 'https://other.example' }, 403],
])(
  '%s %s with %j is %d, founds nothing and names no node',
  async (method, path, headers, status) => {
    const answer = await fetch(origin + path, { method, headers });
    expect([answer.status, inits]).toEqual([status, 0]);
    expect(await answer.text()).not.toContain('node-2');
  },
);

test('with the token, a request learns the reason, and init is carried out', async () => {
  const refused = await fetch(origin + INIT, { headers: OWNER });
  expect(await refused.json()).toMatchObject({ status: 503, detail: 'node-2 calls' });
  const founded = await fetch(`${origin}${INIT}?timeout=5s`, { method: 'POST', headers: OWNER });
  expect(await founded.json()).toEqual({ founded: true });
});

test('without a token, the reason is not told under a name that could be public', async () => {
  const start = { config: { host: '127.0.0.1', httpPort: 0, tlsClientAuth: 'no_client_cert' } };
  const refusal = failure('UNAVAILABLE', 'node-2 calls');
  const open = await WaitingServer.open(start as unknown as ServiceStart, {
    refusal: () => refusal,
    init: async () => refusal,
  });
  const answerUnder = async (host: string) => {
    const request = get({ host: '127.0.0.1', port: open.port, headers: { host } });
    return text((await once(request, 'response'))[0]);
  };
  const answers = await Promise.all(['localhost', 'site.example'].map(answerUnder));
  await open.close();
  expect(answers).toEqual([
    expect.stringContaining('node-2'),
    expect.stringContaining('allowed_hosts'),
  ]);
  expect(answers[1]).not.toContain('node-2');
});
