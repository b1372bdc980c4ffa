/** The start of `kv.config` when its store is down, replaced, or refuses it. */
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { TokenAuthenticator } from '@kvstore/service';
import { eventually } from '@kvstore/testing';
import { z } from 'zod';
import { Detour } from '../../../apps/gateway/test-support/detour.ts';
import { GatewayHarness } from '../../../apps/gateway/test-support/gateway-harness.ts';
import { userAuthenticator } from '../../../apps/gateway/test-support/user-authenticator.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { collectReports } from './reports.ts';
import { SilentSocket } from './silent-socket.ts';

const directory = directoryForEachTest();
const schema = z.object({ host: z.string(), port: z.number() });
const PREFIXES = ['base/', 'shop/'];
const [TOKEN, PASSWORD] = ['the-token-of-the-administrator-0123456789', 'a password of the shop'];

let gateway: GatewayHarness;

afterEach(() => gateway.close());

test('a program starts from the cache while the store is down, and catches up', async () => {
  gateway = await new GatewayHarness().start();
  const detour = await Detour.start(gateway.gateway.httpPort);
  const address = `127.0.0.1:${detour.port}`;
  await using ends = new AsyncDisposableStack();
  ends.defer(() => detour.end());
  const cacheFile = join(directory.path, 'cache');
  await using kv = new KvClient(address, { timeout: '1m' });
  const host = 'large'.repeat(100_000);
  await Promise.all([kv.put('base/host', host), kv.put('shop/port', 1)]);
  const first = await kv.config(PREFIXES, { schema, cacheFile });
  detour.close();
  await eventually('the outage is noticed', () => first.isStale);
  await first.close();

  const { messages, onError } = collectReports();
  await expect(kv.config(PREFIXES, { timeout: '50ms' })).rejects.toMatchObject({
    code: 'DEADLINE_EXCEEDED',
  });
  const config = await kv.config(PREFIXES, { schema, cacheFile, timeout: '50ms', onError });
  expect([config.value, config.revision]).toEqual([{ host, port: 1 }, first.revision]);
  expect(config.isStale).toBe(true);
  expect(messages).toEqual([expect.stringContaining('starting with the stale state')]);

  detour.isOpen = true;
  await kv.put('shop/port', 2);
  await eventually('it has caught up', () => config.value.port === 2 && !config.isStale);
  await config.close();

  gateway.client.clear();
  gateway.client.clusterTag += 1;
  await using unanswered = new KvClient(address, { WebSocket: SilentSocket });
  // The gateway has only the time of the start to name its store.
  await eventually('the file is known to be that of another store', () =>
    unanswered.config(PREFIXES, { schema, cacheFile, timeout: '200ms', onError }).then(
      (stale) => stale.close().then(() => false),
      ({ message }: Error) => /written for the store \w+, and the gateway serves/.test(message),
    ),
  );
});

test('a refusal fails the start despite the cache, and is reported after the start', async () => {
  gateway = new GatewayHarness();
  const logins = { tokens: new TokenAuthenticator([TOKEN]), password: async () => true };
  await gateway.start({}, [], userAuthenticator(gateway, logins));
  const rest = gateway.address;
  await using admin = new KvClient(rest, { token: TOKEN, timeout: '1m' });
  const permit = (prefixes: readonly string[]) =>
    admin.call('RoleSet', {
      role: 'shop',
      permissions: prefixes.flatMap((each) => [`kvstore:read:${each}*`, `kvstore:list:${each}*`]),
    });
  await admin.call('RoleSet', { role: 'admin', permissions: ['cluster:*'] });
  await admin.call('UserSet', { username: 'admin', roles: ['admin'], password: PASSWORD });
  await permit(PREFIXES);
  const user = { username: 'shop', password: PASSWORD };
  await admin.call('UserSet', { ...user, roles: ['shop'] });
  await admin.put('shop/port', 1);
  const { messages, onError } = collectReports();
  const options = { cacheFile: join(directory.path, 'cache'), onError };
  await using kv = new KvClient(rest, { user, timeout: '1m' });
  await using config = await kv.config(PREFIXES, options);

  await expect(kv.withToken('a wrong token').config(PREFIXES, options)).rejects.toMatchObject({
    code: 'UNAUTHENTICATED',
  });

  await permit(['base/']);
  await eventually('the refusal is reported', () => messages.length > 0);
  expect([config.value, config.isStale]).toEqual([{ port: 1 }, true]);
  await using restarted = new KvClient(rest, { user, timeout: '1m' });
  await expect(restarted.config(PREFIXES, options)).rejects.toMatchObject({
    code: 'PERMISSION_DENIED',
  });

  await admin.put('shop/port', 2);
  await permit(PREFIXES);
  await eventually('it has recovered', () => config.value['port'] === 2 && !config.isStale);
});
