/** Cached results from the LDAP directory are rechecked after a minute. */
import 'reflect-metadata';
import { failure, type Failure } from '@kvstore/contract';
import { decodeJson, streamOf } from '@kvstore/api';
import { MetricRegistry } from '@kvstore/metrics';
import { JSON_FORMAT, KvApi, Stores, Watches } from '@kvstore/service';
import { storeRules } from '../../test-support/access-rules.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const LATER_MS = 61_000;
const ANN = `Basic ${Buffer.from('ann:pw').toString('base64')}`;

const gateway = new GatewayHarness();
const ldap = jest.fn<Promise<boolean | Failure>, [string, string, boolean]>();
const authenticator = userAuthenticator(gateway, { ldap });
beforeAll(async () => {
  await gateway.start({}, [], authenticator);
  const roles = [{ name: 'admin', permissions: ['kvstore:*', 'cluster:*'] }];
  const users = [{ username: 'ann', roles: ['admin'], auth_method: 'ldap' as const }];
  await storeRules(gateway, { roles, users });
});
afterEach(() => jest.restoreAllMocks());
afterAll(() => gateway.close());

test('a user is rechecked as previously valid, and stays logged in while the directory is down', async () => {
  ldap.mockResolvedValue(true);
  await authenticator.verify(ANN);
  const ann = authenticator.admit(ANN);
  expect(ldap).toHaveBeenLastCalledWith('ann', 'pw', false, undefined);
  const now = jest.spyOn(Date, 'now').mockReturnValue(Date.now() + LATER_MS);
  ldap.mockResolvedValue(failure('UNAVAILABLE', 'away'));
  await authenticator.verify(ANN);
  expect(ldap).toHaveBeenLastCalledWith('ann', 'pw', true, undefined);
  expect(authenticator.admit(ANN)).toMatchObject({ code: 'UNAVAILABLE' });
  expect(ann).toMatchObject({ revoked: undefined });
  now.mockReturnValue(Date.now() + LATER_MS);
  ldap.mockResolvedValue(true);
  await authenticator.verify(ANN);
  expect(authenticator.admit(ANN)).toBe(ann);
  now.mockReturnValue(Date.now() + LATER_MS);
  ldap.mockResolvedValue(false);
  await authenticator.verify(ANN);
  expect(authenticator.admit(ANN)).toMatchObject({ code: 'UNAUTHENTICATED' });
  expect(ann).toMatchObject({ revoked: { code: 'UNAUTHENTICATED' } });
});

test('a watch ends when the directory refuses its user', async () => {
  const { client, access } = gateway;
  const { storeIdentity, answers, calls } = gateway.gateway.service;
  const watches = new Watches({
    stores: new Stores(client, new KvApi(client), access),
    identity: storeIdentity,
    authenticator,
    metrics: new MetricRegistry(),
    answers,
    failureOf: (error, id) => calls.handleException(error, id),
  });
  const now = jest.spyOn(Date, 'now').mockReturnValue(Date.now() + 10 * LATER_MS);
  ldap.mockResolvedValue(true);
  await authenticator.verify(ANN);
  const ends: string[] = [];
  const end = ({ code }: Failure): void => void ends.push(code);
  const output = {
    connection: { unsentBytes: 0, disconnect: jest.fn() },
    format: JSON_FORMAT,
    open: jest.fn(),
    changes: () => true,
    progress: jest.fn(),
    end,
  };
  watches.watch(
    'sse',
    { credentials: ANN, requestId: 'id' },
    decodeJson(streamOf('Watch').request, { prefix: '' }),
    output,
  );
  now.mockReturnValue(Date.now() + LATER_MS);
  await watches.reverifyCredentials();
  expect(ends).toEqual([]);
  now.mockReturnValue(Date.now() + LATER_MS);
  ldap.mockResolvedValue(false);
  await watches.reverifyCredentials();
  expect(ends).toEqual(['UNAUTHENTICATED']);
  watches.stop();
});
