/** The start of `kv.config` when its store is down, replaced, or refuses it. */
import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually, freePort } from '@kvstore/testing';
import { z } from 'zod';
import { Member } from '../../support/member.ts';
import { directoryForEachTest } from '../../support/test-directory.ts';
import { collectReports } from './reports.ts';
import { SilentSocket } from './silent-socket.ts';

const directory = directoryForEachTest();
const schema = z.object({ host: z.string(), port: z.number() });
const PREFIXES = ['base/', 'shop/'];
const [TOKEN, PASSWORD] = ['the-token-of-the-administrator-0123456789', 'a password of the shop'];

test('a program starts from the cache while the store is down, and catches up', async () => {
  const env = { KVSTORE_HTTP_PORT: String(await freePort()) };
  const start = (name: string) => Member.start({ dataDir: join(directory.path, name), env });
  const cacheFile = join(directory.path, 'cache');
  let node = await start('store');
  await using kv = new KvClient(node.rest, { timeout: '1m' });
  const host = 'large'.repeat(100_000);
  await Promise.all([kv.put('base/host', host), kv.put('shop/port', 1)]);
  const first = await kv.config(PREFIXES, { schema, cacheFile });
  await node.kill();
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

  node = await start('store');
  await kv.put('shop/port', 2);
  await eventually('it has caught up', () => config.value.port === 2 && !config.isStale);
  await config.close();

  await node.kill();
  await start('another store');
  await using unanswered = new KvClient(node.rest, { WebSocket: SilentSocket });
  // The gateway has only the time of the start to name its store.
  await eventually('the file is known to be that of another store', () =>
    unanswered.config(PREFIXES, { schema, cacheFile, timeout: '200ms', onError }).then(
      (stale) => stale.close().then(() => false),
      ({ message }: Error) => /written for the store \w+, and the gateway serves/.test(message),
    ),
  );
});

test('a refusal fails the start despite the cache, and is reported after the start', async () => {
  const env = { KVSTORE_AUTH_TOKEN_FILE: join(directory.path, 'token') };
  writeFileSync(env.KVSTORE_AUTH_TOKEN_FILE, TOKEN);
  const { rest } = await Member.start({ dataDir: join(directory.path, 'data'), env });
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
