import { readArguments } from '@kvstore/config';
import { clientCommandOf } from '../client-commands.ts';
import type { Session } from '../session.ts';

afterEach(() => jest.restoreAllMocks());

test.each([
  ['shop --key-prefix app:', /every namespace.*quotas, schemas.*--in-namespace/],
  ['shop --key-prefix app: --in-namespace default', /^$/],
  ['ann --role admin', /^$/],
])('user set %s warns only of a prefix without a namespace', async (line, warning) => {
  const stderr = jest.spyOn(process.stderr, 'write').mockReturnValue(true);
  const command = clientCommandOf(['user', 'set'])!;
  const session = { kv: { call: () => ({}) }, output: { printDocument: () => undefined } };
  const given = readArguments(line.split(' '), command.options ?? {}, false);
  await command.run(session as unknown as Session, given);
  expect(stderr.mock.calls.join('')).toMatch(warning);
});
