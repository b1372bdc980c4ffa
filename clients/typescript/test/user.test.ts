/** Plain JavaScript can pass a malformed user, so the client validates it. */
import { KvClient, KvError, type KvClientOptions } from '@kvstore/client';

test.each([
  ['a name alone', 'ann', 'user needs the form { username, password }'],
  ['no password', { username: 'ann' }, 'user needs the form { username, password }'],
  [
    'a colon',
    { username: 'a:b', password: 'x' },
    'a username with a password cannot contain a colon',
  ],
])('a user with %s is refused before any request', (_what, user, message) => {
  const options = { user } as KvClientOptions;
  expect(() => new KvClient('http://127.0.0.1:1', options)).toThrow(
    new KvError('INVALID_ARGUMENT', message),
  );
});
