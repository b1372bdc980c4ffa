import callbacks, { ADDRCONFIG, promises as dns } from 'node:dns';
import { once } from 'node:events';
import { createServer } from 'node:http';
import net, { type AddressInfo } from 'node:net';
import { textAnswer } from './exchange.ts';
import { HttpClient } from './http-client.ts';
import { setDialDefaults } from './resolve-name.ts';

afterEach(() => jest.restoreAllMocks());

test('a connection asks for the address families of this machine, and gives each address a second', async () => {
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

test('the sockets of a library that takes no `lookup` share their look-ups, too', async () => {
  const lookup = jest.spyOn(dns, 'lookup').mockRejectedValue(new Error('no answer'));
  const [system, attemptMs] = [callbacks.lookup, net.getDefaultAutoSelectFamilyAttemptTimeout()];
  callbacks.lookup = jest.fn() as never;
  setDialDefaults();
  const sockets = [1, 2, 3].map(() => net.connect(9092, 'broker.test'));
  callbacks.lookup = system;
  net.setDefaultAutoSelectFamilyAttemptTimeout(attemptMs);
  expect(lookup).toHaveBeenCalledTimes(1);
  await Promise.all(sockets.map((socket) => once(socket, 'error')));
});
