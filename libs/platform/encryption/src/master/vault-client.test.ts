/**
 * Tests the lifetime of tokens against a minimal fake Vault. `test/access/encryption/key-services.verify.test.ts`
 * has a real Vault.
 */
import { once } from 'node:events';
import { mkdirSync, utimesSync, writeFileSync } from 'node:fs';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { join } from 'node:path';
import { VirtualTime } from '@kvstore/testing';
import { temporaryDirectory } from '../../../../../test/support/temporary-directory.ts';
import { VaultClient, type VaultSettings } from './vault-client.ts';

const TTL_MS = 60_000;

let time: VirtualTime;
let server: Server;
/** When each token expires. */
let tokens: Map<unknown, number>;
/** The statuses of the next answers, before the server answers normally again. */
let faults: number[];

beforeEach(async () => {
  time = new VirtualTime();
  tokens = new Map();
  faults = [];
  server = createServer(({ url = '', headers }, response) => {
    if (url.endsWith('/silent')) return;
    const fault = faults.shift();
    if (fault !== undefined) return void response.writeHead(fault, { location: url }).end();
    const isLogin = url.endsWith('/login');
    const token = isLogin ? `login-${tokens.size}` : headers['x-vault-token'];
    if (!isLogin && (tokens.get(token) ?? 0) <= time.nowMs) {
      return void response.writeHead(403).end('{"errors":["permission\\n denied"]}');
    }
    if (url.startsWith('/v1/auth/')) tokens.set(token, time.nowMs + TTL_MS);
    const auth = { client_token: token, lease_duration: TTL_MS / 1_000 };
    response.end(JSON.stringify({ auth, data: token }));
  }).listen(0, '127.0.0.1');
  await once(server, 'listening');
});
afterEach(() => {
  server.closeAllConnections();
  return once(server.close(), 'close');
});

function clientOf(settings: Partial<VaultSettings>): VaultClient {
  const address = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  return new VaultClient({
    address,
    timeoutMs: 60_000,
    clock: time,
    readSecret: () => 'given',
    onExpiring: () => undefined,
    ...settings,
  });
}

test.each([
  ['given', {}],
  ['login-1', { roleId: 'role' }],
])('the token %s outlives its TTL while it is used', async (token, settings) => {
  tokens.set('given', TTL_MS);
  const client = clientOf(settings);
  for (; time.nowMs < 3 * TTL_MS; time.nowMs += TTL_MS / 2) {
    expect(await client.post('use', {})).toBe(token);
  }
});

test('an AppRole logs in again when its token has expired', async () => {
  const client = clientOf({ roleId: 'role' });
  await client.post('use', {});
  time.nowMs += TTL_MS;
  expect(await client.post('use', {})).toBe('login-1');
});

test('a refused token gives a one-line error, and its replacement is used at once', async () => {
  let token = 'expired';
  const client = clientOf({ readSecret: () => token });
  await expect(client.post('use', {})).rejects.toThrow(/^status 403, permission denied$/);
  tokens.set((token = 'new'), TTL_MS);
  expect(await client.post('use', {})).toBe('new');
});

test('a request without an answer times out', async () => {
  await expect(clientOf({ timeoutMs: 20 }).post('silent', {})).rejects.toThrow('no answer within');
});

test('a redirect of a standby is followed, and its 412 is retried', async () => {
  faults = [307, 412];
  expect(await clientOf({ roleId: 'role' }).post('use', {})).toBe('login-0');
});

test('a second redirect is not followed', async () => {
  faults = [307, 307];
  await expect(clientOf({ roleId: 'role' }).post('use', {})).rejects.toThrow('status 307');
});

test.each([
  [400, 3_600_000, 'failed logins lock the role'],
  [403, 30_000, 'lockout'],
])('a login that gets %d is repeated only after %d ms', async (status, pauseMs, advice) => {
  const client = clientOf({ roleId: 'role' });
  faults = [status];
  await expect(client.post('use', {})).rejects.toThrow(advice);
  time.nowMs += pauseMs - 1;
  await expect(client.post('use', {})).rejects.toThrow(advice);
  time.nowMs += 1;
  expect(await client.post('use', {})).toBe('login-0');
});

describe('the clients of one data directory', () => {
  let folder: ReturnType<typeof temporaryDirectory>;
  let notePath: string;
  beforeEach(() => {
    folder = temporaryDirectory();
    notePath = join(folder.path, 'note');
  });
  afterEach(() => folder.remove());

  const use = (secretId = 'expired') =>
    clientOf({ roleId: 'role', notePath, readSecret: () => secretId }).post('use', {});

  test('send a refused secret id once, with a pause that doubles, and a new one at once', async () => {
    for (const pauseMs of [3_600_000, 7_200_000]) {
      faults = [400, 400];
      await Promise.allSettled([use(), use(), use(), use(), use()]);
      time.nowMs += pauseMs - 1;
      await expect(use()).rejects.toThrow(`remove ${notePath}`);
      expect(faults).toEqual([400]);
      time.nowMs += 1;
    }
    faults = [400];
    await expect(use()).rejects.toThrow('status 400');
    expect(await use('new')).toBe('login-0');
  });

  test('log in despite a damaged note and the lock of a killed process', async () => {
    writeFileSync(notePath, '{"hash":');
    mkdirSync(`${notePath}.lock`);
    utimesSync(`${notePath}.lock`, 0, 0);
    expect(await use('valid')).toBe('login-0');
  });

  test('each remember a refusal if the directory is missing', async () => {
    const client = clientOf({ roleId: 'role', notePath: join(notePath, 'missing') });
    faults = [400];
    await expect(client.post('use', {})).rejects.toThrow('status 400');
    await expect(client.post('use', {})).rejects.toThrow('status 400');
  });
});

test('a valid token is kept when a request is forbidden and the secret id has expired', async () => {
  const client = clientOf({ roleId: 'role' });
  await client.post('use', {});
  faults = [403, 400];
  await expect(client.post('use', {})).rejects.toThrow('status 400');
  expect(await client.post('use', {})).toBe('login-0');
});
