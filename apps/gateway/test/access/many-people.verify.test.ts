/** The tokens here have the size of JWTs and no signatures, which would take most of the time. */
import 'reflect-metadata';
import { setFlagsFromString } from 'node:v8';
import { runInNewContext } from 'node:vm';
import { GatewayAuthenticator, loginsOf, type Verifiers } from '@kvstore/service';
import { storeRules } from '../../test-support/access-rules.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

const MiB = 2 ** 20;
const PIPELINED = 100;

const EVERYBODY = {
  group: '*',
  roles: ['member'],
  requests_per_second: 100,
  watches: 1,
  namespaces: ['*'],
};
const MEMBER = { name: 'member', permissions: [], claim_permissions: ['kvstore:*:users/${sub}/*'] };

const payloadOf = (sub: string) => Buffer.from(JSON.stringify({ sub })).toString('base64url');
const loginOf = (sub: string) => ({
  authorization: `Bearer ${sub}.${payloadOf(sub)}.${'x'.repeat(1_000)}`,
});

const verifiers: Verifiers = {
  password: async () => false,
  ldap: undefined,
  async jwt(token) {
    const [username = ''] = token.split('.');
    const validUntilMs = Date.now() + 3_600_000;
    return { username, groups: [], validUntilMs };
  },
};

const gateway = new GatewayHarness();
beforeAll(async () => {
  const logins = loginsOf({ jwtGroupRoles: [EVERYBODY] });
  await gateway.start(
    {},
    [],
    new GatewayAuthenticator({ access: gateway.access, verifiers, logins }),
  );
  await storeRules(gateway, { roles: [MEMBER], users: [] });
});
afterAll(() => gateway.close());

function usedMiB(): number {
  setFlagsFromString('--expose-gc');
  runInNewContext('gc(); gc()');
  const { heapUsed, arrayBuffers } = process.memoryUsage();
  return (heapUsed + arrayBuffers) / MiB;
}

/** Each person reads a key of its folder. */
async function logIn(from: number, to: number): Promise<void> {
  for (let first = from; first < to; first += PIPELINED) {
    const requests = Array.from({ length: PIPELINED }, (_, n) => {
      const { authorization } = loginOf(`p${first + n}`);
      return `GET /api/v1/keys/users/p${first + n}/a HTTP/1.1\r\nhost: test\r\nauthorization: ${authorization}\r\n\r\n`;
    });
    const last = 'GET /livez HTTP/1.1\r\nhost: test\r\nconnection: close\r\n\r\n';
    const answers = await gateway.exchange(requests.join('') + last);
    expect(answers.match(/HTTP\/1.1 404/g)).toHaveLength(PIPELINED);
  }
}

test('memory stays bounded while 100,000 people log in, and an earlier watch stays open and counted', async () => {
  const headers = loginOf('ann');
  const url = `http://${gateway.address}/api/v1/watch/users/ann/`;
  const watch = await fetch(url, { headers });
  const empty = usedMiB();
  await logIn(0, 20_000);
  const full = usedMiB();
  await logIn(20_000, 100_000);
  const last = usedMiB();
  expect(full - empty).toBeLessThan(64);
  expect(last - full).toBeLessThan(8);
  expect((await fetch(url, { headers })).status).toBe(429);
  await watch.body?.cancel();
}, 600_000);
