/** Tests the commands of `npm run cluster` against a store that requires credentials. */
import { createServer, type IncomingMessage, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { freePort } from '@kvstore/testing';
import type { PortHolder } from '../processes/port-holder.ts';
import { AdminClient } from './admin-client.ts';

const PROBLEM = { 'content-type': 'application/problem+json' };

let server: Server;
let lastRequest: IncomingMessage;
beforeAll(async () => {
  server = createServer((request, response) => {
    lastRequest = request;
    if (request.url?.includes('/status')) response.end('<html>');
    else
      response
        .writeHead(401, PROBLEM)
        .end(JSON.stringify({ code: 'UNAUTHENTICATED', detail: 'No.' }));
  });
  await new Promise<void>((resolve) => server.listen(0, '127.0.0.1', resolve));
});
afterAll(() => server.close());

test.each([
  ['users', {}, /: No[.] KVSTORE_USER and KVSTORE_PASSWORD_FILE set the user/],
  ['a token, which is found by itself', { auth_token_file: '/none' }, /: No[.]$/],
])('a refusal by a store with %s says what to do', async (_what, gateway, message) => {
  const http = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new AdminClient([{ name: 'gateway-1', http, grpc: '', ...gateway }]);
  await expect(client.members('MemberList', {})).rejects.toThrow(message);
});

test('commands wait for gateways that do not answer, because they may be starting', async () => {
  const http = `http://127.0.0.1:${await freePort()}`;
  const client = new AdminClient([{ name: 'gateway-1', http, grpc: '' }]);
  await expect(client.members('MemberList', {})).rejects.toMatchObject({
    code: 'UNAVAILABLE',
    message: 'no gateway of the cluster answers',
  });
});

test('no request goes to another program on the port of a gateway', async () => {
  const http = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  let holder: PortHolder = 'other';
  const client = new AdminClient(async () => [
    { name: 'gateway-1', http, grpc: '', port_holder: holder },
  ]);
  await expect(client.members('MemberRemove', { node: 'node-1' })).rejects.toThrow(
    `another program listens at ${http}: stop it`,
  );
  holder = 'own';
  await expect(client.members('MemberRemove', { node: 'node-1' })).rejects.toMatchObject({
    code: 'UNAUTHENTICATED',
  });
});

test('an answer that is not JSON is reported with its address', async () => {
  const http = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new AdminClient([{ name: 'gateway-1', http, grpc: '' }]);
  await expect(client.status()).rejects.toThrow(`another program listens at ${http}`);
});

test('a request has the user of the variables, and the time limit for the gateway', async () => {
  const http = `http://127.0.0.1:${(server.address() as AddressInfo).port}`;
  const client = new AdminClient([{ name: 'gateway-1', http, grpc: '' }]);
  const variables = { KVSTORE_USER: 'ann', KVSTORE_PASSWORD: 'secret' };
  Object.assign(process.env, variables);
  await client.members('MemberRemove', { node: 'node-1' }).catch(() => undefined);
  for (const name of Object.keys(variables)) delete process.env[name];
  expect(lastRequest).toMatchObject({
    method: 'DELETE',
    url: '/api/v1/admin/members/node-1?timeout=15000ms',
    headers: { authorization: `Basic ${btoa('ann:secret')}` },
  });
});
