import { ADDRCONFIG, promises as dns } from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:http';
import type { AddressInfo } from 'node:net';
import { textAnswer } from './exchange.ts';
import { HttpClient } from './http-client.ts';

afterEach(() => jest.restoreAllMocks());

test('a connection asks for the families of this machine, and gives each address a second', async () => {
  await using server = createServer((_, response) => response.end());
  await once(server.listen(0, '127.0.0.1'), 'listening');
  const found = [{ address: '127.0.0.1', family: 4 }];
  const lookup = jest.spyOn(dns, 'lookup').mockResolvedValue(found as never);
  const client = new HttpClient({ allow: 'plain' });
  const connect = jest.spyOn(client.agentOf('http:'), 'createConnection');
  const url = new URL(`http://far.test:${(server.address() as AddressInfo).port}`);
  await client.send(url, { method: 'GET' }, textAnswer());
  expect(lookup).toHaveBeenCalledWith('far.test', { all: true, hints: ADDRCONFIG });
  expect(connect.mock.calls[0]?.[0]).toHaveProperty('autoSelectFamilyAttemptTimeout', 1_000);
});
