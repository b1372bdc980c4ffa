/** A command at a store that refuses the first write for lack of space. */
import { createServer } from 'node:http';
import { listenLocally } from '@kvstore/testing';
import { type ClientCommand, runClientCommand } from './client-command.ts';
import { clientCommandOf } from './client-commands.ts';
import { ExitCode, exitCodeOf } from './exit-codes.ts';

const PUT = clientCommandOf(['put']) as ClientCommand;
const FULL = {
  code: 'UNAVAILABLE',
  reason: 'store-full',
  detail: 'the disk is full',
  retryable: true,
};
const LATER = { code: 'CONDITION_FAILED', reason: 'mismatch', detail: 'the second attempt' };

async function errorOfPut(...options: readonly string[]): Promise<unknown> {
  const answers = [FULL];
  await using server = createServer((_request, response) => {
    response.writeHead(503, { 'content-type': 'application/problem+json', connection: 'close' });
    response.end(JSON.stringify(answers.pop() ?? LATER));
  });
  const endpoint = `127.0.0.1:${await listenLocally(server)}`;
  const words = ['--endpoints', endpoint, 'a', 'x', ...options];
  return await runClientCommand(PUT, words).catch((error: unknown) => error);
}

test('a put fails at once with the cause, and not as if no server had answered', async () => {
  const error = await errorOfPut();
  expect(error).toMatchObject({ message: FULL.detail });
  expect(exitCodeOf(error)).toBe(ExitCode.failed);
});

test('with --timeout, a put waits for space', async () => {
  expect(await errorOfPut('--timeout', '1m')).toMatchObject({ code: LATER.code });
});
