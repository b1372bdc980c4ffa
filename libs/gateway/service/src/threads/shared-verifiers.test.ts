import { PasswordChecks } from '@kvstore/identity';
import { linkedThreads } from '@kvstore/testing';
import type { Verifiers } from '../auth/verifiers.ts';
import { shareVerifiers } from './shared-verifiers.ts';

test('a lockout counts the attempts of all threads once, and spares logged-in users', async () => {
  const checks = new PasswordChecks({ fits: async (password, hash) => password === hash });
  const own = { password: checks.check.bind(checks), ldap: undefined, jwt: undefined };
  const threads: Verifiers[] = [];
  for (const thread of linkedThreads(3))
    threads.push(await shareVerifiers(thread, async () => own));
  const logIn = (thread: number, password: string, sender = 'home', hash = 'right') =>
    threads[thread]?.password('ann', password, hash, sender);
  const lockedOut = expect.objectContaining({ code: 'RATE_LIMITED' });

  expect(await logIn(1, 'right')).toBe(true);
  for (const guess of 'abcde') {
    expect([await logIn(1, guess), await logIn(2, guess)]).toEqual([false, false]);
  }
  expect(await logIn(3, 'f')).toEqual(lockedOut);
  expect(await logIn(3, 'right')).toBe(true);
  expect(await logIn(3, 'right', 'elsewhere')).toEqual(lockedOut);
  expect(await logIn(3, 'right', 'home', 'changed')).toEqual(lockedOut);
});
