import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { runClientCommand } from '../client-command.ts';
import { clientCommandOf } from '../client-commands.ts';

const OF_0_2_0 = 'The query parameter ttl is missing: none, or a duration such as 30m.';

test.each([
  [OF_0_2_0, 'this gateway is too old for merge patches'],
  ['The key is too long.', 'The key is too long.'],
])('a patch that is refused with "%s" names the cause', async (detail, cause) => {
  const server = createServer((_request, response) =>
    response
      .writeHead(400, { 'content-type': 'application/problem+json' })
      .end(JSON.stringify({ code: 'INVALID_ARGUMENT', detail })),
  );
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const endpoint = `127.0.0.1:${(server.address() as AddressInfo).port}`;
  const words = ['a', '{"n": 2}', '--endpoints', endpoint];
  const run = runClientCommand(clientCommandOf(['patch'])!, words).finally(() =>
    server.close().closeAllConnections(),
  );
  await expect(run).rejects.toThrow(cause);
});
