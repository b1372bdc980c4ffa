import { createServer } from 'node:http';
import { listenLocally } from '@kvstore/testing';
import { runClientCommand } from '../client-command.ts';
import { restore } from './restore.ts';

const BEGUN = { since: '2026-12-23T02:00:00.000Z', phase: 'copying', ticket: 'ticket' };

function failedWith(message: string, since = BEGUN.since): object {
  const trouble = { code: 'REFUSED', message, remedy: 'Go back.' };
  return { target: 'b', restore: { since, phase: 'failed', trouble } };
}

test.each([
  ['names its key', 200, failedWith('refused at "a"'), 'refused at "a"'],
  ['is reported if the credentials no longer work', 401, { code: 'UNAUTHENTICATED' }, 'refused'],
  ['is not taken for a later one', 200, failedWith('other', '2027-01-01T00:00:00.000Z'), 'refused'],
])('a restore that fails midway %s', async (_, status, withoutTicket, message) => {
  const server = createServer(({ method, url = '' }, response) => {
    const send = (code: number, body: object) =>
      response.writeHead(code, { 'content-type': 'application/json' }).end(JSON.stringify(body));
    if (method === 'POST') send(200, BEGUN);
    else if (url.includes('restore_ticket')) send(200, failedWith('refused'));
    else send(status, withoutTicket);
  });
  const endpoint = `127.0.0.1:${await listenLocally(server)}`;
  const run = runClientCommand(restore, ['--endpoints', endpoint]).finally(() =>
    server.close().closeAllConnections(),
  );
  await expect(run).rejects.toThrow(`${message}. Go back. (REFUSED)`);
});
