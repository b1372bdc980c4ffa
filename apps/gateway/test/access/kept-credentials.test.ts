/**
 * The results of credential checks are cached. A result is invalidated when, and only when, the
 * data it was based on changes.
 */
import 'reflect-metadata';
import { type Caller, encodeDocument, type Verifiers, type User } from '@kvstore/service';
import { eventually } from '@kvstore/testing';
import { failure } from '@kvstore/contract';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const gateways: GatewayHarness[] = [];
afterEach(async () => {
  for (const gateway of gateways.splice(0)) await gateway.close();
});

const basic = (username: string, password: string): string =>
  `Basic ${Buffer.from(`${username}:${password}`).toString('base64')}`;

/** A token without claims, for a verifier that reads nothing of it. */
const bearer = (name: string): string => `Bearer ${name}.${btoa('{ }')}.signature`;

/** Passwords are stored in plain text. */
function setPassword(gateway: GatewayHarness, password: string): Promise<void> {
  const ann = { username: 'ann', roles: ['admin'], auth_method: 'password' } as const;
  return setRules(gateway, { ...ann, password_hash: password });
}

/** Sets access rules in which `user` is the only user. */
async function setRules({ client, access }: GatewayHarness, user: User): Promise<void> {
  const roles = [{ name: 'admin', permissions: ['kvstore:*', 'cluster:*'] }];
  const document = encodeDocument({ roles, users: [user] });
  const write = { namespace: 'default', principal: 'test', idempotencyKey: undefined };
  const { revision: replaces } = access;
  await client.write({ kind: 'set-access', ...write, replaces, document }, 1_000, replaces);
}

async function start(verifiers: Partial<Verifiers> = {}) {
  const gateway = new GatewayHarness();
  const authenticator = userAuthenticator(gateway, verifiers);
  await gateway.start({}, [], authenticator);
  gateways.push(gateway);
  await setPassword(gateway, 'first');
  return { gateway, authenticator };
}

test('a password that is replaced during its check is rejected', async () => {
  let isChecking = false;
  let end = (): void => undefined;
  const ended = new Promise<void>((resolve) => (end = resolve));
  const { gateway } = await start({
    async password(_username, password, hash) {
      isChecking = true;
      await ended;
      return password === hash;
    },
  });
  const ask = async (password: string): Promise<number> => {
    const headers = { authorization: basic('ann', password) };
    return (await gateway.request('/api/v1/keys/a', { headers })).status;
  };
  const early = ask('first');
  await eventually('the password is being checked', () => isChecking);
  await setPassword(gateway, 'second');
  end();
  expect(await early).toBe(401);
  expect(await ask('first')).toBe(401);
  expect(await ask('second')).toBe(404);
});

test("wrong credentials do not interrupt a user's running operations", async () => {
  const { authenticator } = await start();
  const right = basic('ann', 'first');
  await authenticator.verify(right);
  const ann = authenticator.admit(right);
  for (let n = 0; n < 11_000; n++) await authenticator.verify(`wrong ${n}`);
  expect(ann).toMatchObject({ principal: 'ann', revoked: undefined });
  expect(authenticator.admit(right)).toBe(ann);
});

test('a token is rejected if its signing keys are withdrawn during the check', async () => {
  let [isChecking, isWithdrawn] = [false, false];
  let [end, withdraw] = [(): void => undefined, (): void => undefined];
  const ended = new Promise<void>((resolve) => (end = resolve));
  const { gateway, authenticator } = await start({
    onIssuerKeysChanged: (listener) => (withdraw = listener),
    async jwt() {
      if (isWithdrawn) return failure('UNAUTHENTICATED', 'the signature of the token is wrong');
      isChecking = true;
      await ended;
      return { username: 'bob', validUntilMs: Date.now() + 3_600_000 };
    },
  });
  await setRules(gateway, { username: 'bob', roles: ['admin'], auth_method: 'jwt' });
  const verifying = authenticator.verify(bearer('token'));
  await eventually('the token is being checked', () => isChecking);
  isWithdrawn = true;
  withdraw();
  end();
  await verifying;
  await eventually(
    'the token is refused',
    () => authenticator.admit(bearer('token')).kind === 'failure',
  );
});

test('the oldest login that no watch pins is evicted, with a retryable error', async () => {
  const proven = { username: 'bob', validUntilMs: undefined };
  const { gateway, authenticator } = await start({ jwt: async () => proven });
  await setRules(gateway, { username: 'bob', roles: ['admin'], auth_method: 'jwt' });
  await authenticator.verify(bearer('watcher'));
  const watcher = authenticator.admit(bearer('watcher')) as Caller;
  watcher.pin?.();
  await authenticator.verify(bearer('first'));
  const first = authenticator.admit(bearer('first'));
  const revoked: unknown[] = [];
  authenticator.onRevoked(() => revoked.push((first as Caller).revoked?.code));
  for (let n = 0; n < 10_000; n++) await authenticator.verify(bearer(String(n)));
  expect(revoked).toEqual(['UNAVAILABLE']);
  expect(authenticator.admit(bearer('watcher'))).toBe(watcher);
});
