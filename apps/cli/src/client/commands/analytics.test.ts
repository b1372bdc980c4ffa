import { readArguments } from '@kvstore/config';
import { clientCommandOf } from '../client-commands.ts';
import type { Session } from '../session.ts';

test('top adds up the figures of all gateways', async () => {
  const hot = (key: string, reads: number, writes = 0) => ({ namespace: 'n', key, reads, writes });
  const first = { gateway: 'one', keys: [hot('a', 5), hot('b', 3, 1)] };
  const answers = [first, first, { gateway: 'two', keys: [hot('b', 2), hot('c', 1)] }];
  let printed: unknown;
  const session = {
    refuseUnrelatedEndpoints: () => Promise.resolve(),
    clientOfEachEndpoint: () => answers.map((it) => ['', { call: () => Promise.resolve(it) }]),
    output: { isJson: true, printJson: (value: unknown) => (printed = value) },
  };
  const command = clientCommandOf(['top'])!;
  const given = readArguments(['--limit', '2'], command.options ?? {}, false);
  await command.run(session as unknown as Session, given);
  expect(printed).toEqual({ gateways: ['one', 'two'], keys: [hot('b', 5, 1), hot('a', 5)] });
});
