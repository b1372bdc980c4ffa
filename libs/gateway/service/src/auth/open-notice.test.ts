import { KvLogger } from '@kvstore/lifecycle/logs';
import { HealthRegistry } from '@kvstore/process';
import { type Authenticator, NO_AUTHENTICATION } from './authenticator.ts';
import { warnIfOpen } from './open-notice.ts';
import { TokenAuthenticator } from './token-authenticator.ts';

async function noticesOf(
  authenticator: Pick<Authenticator, 'isOpen'>,
  host: string,
  isIsolated = false,
) {
  const logged: string[] = [];
  const health = new HealthRegistry();
  const log = new KvLogger('warn', { write: (line) => logged.push(line) });
  const known = Promise.resolve();
  warnIfOpen({ authenticator, host, isIsolated, log, health, known });
  await known;
  const notes = health.readiness().filter(({ failing }) => failing !== undefined);
  return { logged, notes };
}

test('an open store on a public address warns with a remedy, and stays ready', async () => {
  const { logged, notes } = await noticesOf(NO_AUTHENTICATION, '0.0.0.0');
  expect(logged).toHaveLength(1);
  expect(logged[0]).toContain('auth_token_file');
  const failing = expect.stringContaining('whoever reaches 0.0.0.0 may') as string;
  expect(notes).toEqual([{ name: 'access', failing, isNote: true }]);
});

test('on an isolated network, an open store has the note but no warning', async () => {
  const { logged, notes } = await noticesOf(NO_AUTHENTICATION, '0.0.0.0', true);
  expect(logged).toEqual([]);
  expect(notes).toHaveLength(1);
});

test('a store with a token or on a loopback address does not warn', async () => {
  const nothing = { logged: [], notes: [] };
  expect(await noticesOf(NO_AUTHENTICATION, '127.0.0.1')).toEqual(nothing);
  expect(await noticesOf(new TokenAuthenticator(['first-token-0123456789']), '0.0.0.0')).toEqual(
    nothing,
  );
});
