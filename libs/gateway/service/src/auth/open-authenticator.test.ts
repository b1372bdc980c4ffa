import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { Shutdown } from '@kvstore/lifecycle';
import { KvLogger } from '@kvstore/lifecycle/logs';
import { eventually } from '@kvstore/testing';
import { directoryForAllTests } from '../../../../../test/support/test-directory.ts';
import { Access } from '../access/access.ts';
import { openAuthenticator } from './open-authenticator.ts';

const ONE = 'first-token-0123456789';
const TWO = 'other-token-0123456789';

const logged: string[] = [];
const log = new KvLogger('info', { write: (line) => logged.push(line) });
const folder = directoryForAllTests();

const access = new Access(log);
const configOf = (authTokenFile: string | undefined) => ({
  authTokenFile,
  jwtIssuer: undefined,
  jwtAudience: undefined,
  jwtKeys: undefined,
  jwtUserClaim: 'sub',
  jwtCaFile: undefined,
  ldapUrl: undefined,
  ldapUserDn: undefined,
  ldapCaFile: undefined,
});

test('without a file the authenticator is open', async () => {
  const parts = { log, access, shutdown: new Shutdown({ log }) };
  const authenticator = await openAuthenticator(configOf(undefined), parts);
  expect(authenticator.isOpen).toBe(true);
  expect(authenticator.admit(undefined)).toMatchObject({ kind: 'caller', principal: 'anonymous' });
});

test('a missing token file fails the start', async () => {
  const parts = { log, access, shutdown: new Shutdown({ log }) };
  await expect(openAuthenticator(configOf(join(folder.path, 'none')), parts)).rejects.toThrow(
    'there is no file',
  );
});

test('the token file is reloaded when it changes, and invalid content is ignored', async () => {
  const path = join(folder.path, 'token');
  writeFileSync(path, ONE);
  const closing: (() => Promise<void>)[] = [];
  const shutdown = new Shutdown({ log });
  jest.spyOn(shutdown, 'add').mockImplementation((_name, close) => void closing.push(close));
  const authenticator = await openAuthenticator(configOf(path), {
    log,
    access,
    shutdown,
    lookMs: 5,
  });
  const admits = (token: string): boolean =>
    authenticator.admit(`Bearer ${token}`).kind === 'caller';
  try {
    expect([admits(ONE), admits(TWO)]).toEqual([true, false]);
    writeFileSync(path, `${ONE}\n${TWO}`);
    await eventually('both are valid', () => admits(TWO));
    expect(admits(ONE)).toBe(true);
    writeFileSync(path, '');
    await eventually('the empty file is reported', () =>
      logged.some((line) => line.includes('there is no token')),
    );
    expect([admits(ONE), admits(TWO)]).toEqual([true, true]);
    writeFileSync(path, TWO);
    await eventually('the first is gone', () => !admits(ONE));
    expect(admits(TWO)).toBe(true);
    expect(logged.join()).not.toMatch(/first-token|other-token/);
  } finally {
    for (const close of closing) await close();
  }
});
