/** Once a password guesser is throttled, no response reveals which password is correct. */
import 'reflect-metadata';
import { request as requestPlain } from 'node:http';
import { request as requestSecure } from 'node:https';
import { PasswordChecks } from '@kvstore/identity';
import { Shutdown } from '@kvstore/lifecycle';
import { needsLinux } from '@kvstore/testing';
import { Authority, withOpenssl } from '../../../../test/support/certificates.ts';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { GatewayTls } from '../../src/tls/gateway-tls.ts';
import { storeRules } from '../../test-support/access-rules.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const [HOME, ELSEWHERE] = ['127.0.0.1', '127.0.0.2'];

const folder = directoryForAllTests();
let gateway: GatewayHarness;
afterEach(() => gateway.close());

// Only Linux has loopback addresses other than 127.0.0.1.
beforeAll(needsLinux);

async function start(): Promise<void> {
  const checks = new PasswordChecks({ fits: async (password, hash) => password === hash });
  const password = checks.check.bind(checks);
  await gateway.start({}, [], userAuthenticator(gateway, { password }));
  const roles = [{ name: 'admin', permissions: ['kvstore:*', 'cluster:*'] }];
  const ann = { username: 'ann', roles: ['admin'], auth_method: 'password' } as const;
  await storeRules(gateway, { roles, users: [{ ...ann, password_hash: 'right' }] });
}

function ask(localAddress: string, path: string, password: string, ca?: Buffer) {
  const { httpPort: port } = gateway.gateway;
  const to = { host: '127.0.0.1', port, path, localAddress, agent: false, ca };
  const request = ca === undefined ? requestPlain : requestSecure;
  return new Promise<number | undefined>((resolve, reject) => {
    request({ ...to, auth: `ann:${password}` }, (response) => {
      response.resume().on('end', () => resolve(response.statusCode));
    })
      .on('error', reject)
      .end();
  });
}

async function guess(ca?: Buffer): Promise<void> {
  const key = '/api/v1/keys/a';
  expect(await ask(HOME, key, 'right', ca)).toBe(404);
  for (let n = 0; n < 5; n++) expect(await ask(ELSEWHERE, key, `${n}`, ca)).toBe(401);
  for (const path of [key, '/api/v1/whoami']) {
    expect(await ask(ELSEWHERE, path, 'wrong', ca)).toBe(429);
    expect(await ask(ELSEWHERE, path, 'right', ca)).toBe(429);
  }
  expect(await ask(HOME, key, 'right', ca)).toBe(404);
}

test('a logged-in user is still served, and its requests do not help a guesser', async () => {
  gateway = new GatewayHarness();
  await start();
  await guess();
});

withOpenssl('nor does it over TLS', async () => {
  const authority = new Authority(folder.path, 'ca');
  const names = 'DNS:localhost,IP:127.0.0.1';
  const { certFile, keyFile } = authority.issue('server', { name: 'localhost', names });
  gateway = new GatewayHarness();
  const { metrics, health, log } = gateway;
  const shutdown = new Shutdown({ log });
  const closes: (() => Promise<void>)[] = [];
  jest.spyOn(shutdown, 'add').mockImplementation((_name, close) => void closes.push(close));
  const config = {
    tlsEnabled: undefined,
    tlsCertFile: certFile,
    tlsKeyFile: keyFile,
    tlsCaFile: undefined,
    tlsClientAuth: 'no_client_cert',
    tlsCipherSuites: ['TLS_AES_256_GCM_SHA384'],
  } as const;
  gateway.tls = await GatewayTls.open(config, { metrics, health, log, shutdown });
  await start();
  await guess(authority.ca);
  for (const close of closes) await close();
});
