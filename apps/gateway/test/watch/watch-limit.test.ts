/** A user with a limit of one watch, whose lost connection still counts at the gateway. */
import 'reflect-metadata';
import { KvClient } from '@kvstore/client';
import type { User } from '@kvstore/service';
import { eventually } from '@kvstore/testing';
import { WebSocket } from 'ws';
import { passwordUser, storeRules } from '../../test-support/access-rules.ts';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const headers = { authorization: `Basic ${btoa('ann:secret')}` };
const gateway = new GatewayHarness();
const sockets: WebSocket[] = [];
let refusals = 0;

/** A socket that stays open when the client abandons it, like the upstream connection of a proxy. */
class LingeringSocket extends WebSocket {
  constructor(url: string) {
    super(url, [], { headers });
    sockets.push(this);
    this.on('message', (text: Buffer) => (refusals += Number(text.includes('RATE_LIMITED'))));
  }

  override close(): void {}
}

beforeAll(async () => {
  await gateway.start({}, [], userAuthenticator(gateway));
  const ann: User = { ...passwordUser('ann', 'app', 'secret'), watches: 1 };
  await storeRules(gateway, {
    roles: [{ name: 'app', permissions: ['kvstore:*'] }],
    users: [ann],
  });
});
afterAll(async () => {
  for (const socket of sockets) socket.terminate();
  await gateway.close();
});

test('a watch that was open resumes when the limit has room, and a new one is refused', async () => {
  const url = `http://${gateway.address}`;
  await using kv = new KvClient(url, { headers, WebSocket: LingeringSocket });
  const changes = kv.watch('', { current: true });
  await changes.ready;
  expect(refusals).toBe(0);
  await expect(kv.watch('').ready).rejects.toMatchObject({ code: 'RATE_LIMITED' });

  const stream = (more = {}) => fetch(`${url}/api/v1/watch/`, { headers: { ...headers, ...more } });
  expect((await stream()).status).toBe(429);
  expect(await (await stream({ 'last-event-id': '0' })).text()).toMatch(/^retry: /);

  sockets[0]?.emit('close', 1006, Buffer.alloc(0));
  await eventually('the watch is refused on its new socket', () => refusals > 1);
  await kv.put('k', 'v');
  sockets[0]?.terminate();
  expect((await changes.next()).value).toMatchObject({ key: 'k' });
});
