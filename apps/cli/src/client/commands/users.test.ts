import { readArguments } from '@kvstore/config';
import { clientCommandOf } from '../client-commands.ts';
import type { Session } from '../session.ts';

async function run(line: string, call: (name: string, request: unknown) => Promise<object>) {
  const words = line.split(' ');
  const command = clientCommandOf(words)!;
  const session = { kv: { call }, namespace: 'own', output: { printDocument: () => undefined } };
  const given = readArguments(words.slice(2), command.options ?? {}, false);
  await command.run(session as unknown as Session, given);
}

test.each([
  ['user set a --role r --role s', { username: 'a', roles: ['r', 's'], clear: [] }],
  ['user set a --key-prefix app:', { username: 'a', namespace_prefix: 'app:', clear: [] }],
  ['user set a --in-namespace *', { username: 'a', namespaces: ['*'], clear: [] }],
  ['user set a --key-prefix app --literal', { username: 'a', namespace_prefix: 'app', clear: [] }],
  [
    'user set a --role none --key-prefix none --watches none',
    { username: 'a', clear: ['roles', 'namespace_prefix', 'watches'] },
  ],
  ['limit set b --requests-per-second 5', { namespace: 'b', requests_per_second: 5, clear: [] }],
  ['limit set --bytes-per-second none', { namespace: 'own', clear: ['bytes_per_second'] }],
  ['retention set none none', { age_seconds: 0, revisions: 0 }],
])('%s sends only what it names', async (line, expected) => {
  const requests: unknown[] = [];
  await run(line, (_, request) => Promise.resolve({ calls: requests.push(request) }));
  expect(requests).toEqual([expected]);
});

test.each([
  ['user set a --role none --role r', 'cannot be combined'],
  ['limit set b', 'none removes a limit'],
  ['limit set b --requests-per-second 0', 'none to remove the limit'],
  ['user set a --in-namespace none', "--role none for no access, or --in-namespace '*'"],
  ['user set a --key-prefix app', 'Write app/ for the folder, or run the command with --literal'],
])('%s is refused', async (line, reason) => {
  await expect(run(line, () => Promise.resolve({}))).rejects.toThrow(reason);
});

test('a key prefix that the user already has needs no --literal', async () => {
  const call = jest.fn(() =>
    Promise.resolve({ users: [{ username: 'a', namespace_prefix: 'app' }] }),
  );
  await run('user set a --key-prefix app', call);
  expect(call).toHaveBeenLastCalledWith(
    'UserSet',
    expect.objectContaining({ namespace_prefix: 'app' }),
  );
});
