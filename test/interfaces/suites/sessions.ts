/** Tests the session store with the Express session middleware on a Node.js server. */
import { once } from 'node:events';
import { createServer, type Server } from 'node:http';
import type { AddressInfo } from 'node:net';
import { promisify } from 'node:util';
import { KvClient } from '@kvstore/client';
import { sessionStore } from '@kvstore/client/sessions';
import { crash } from '@kvstore/std';
import session, { type SessionData } from 'express-session';
import type { Store } from '../../support/store.ts';

const DAY_MS = 86_400_000;

interface Cart extends SessionData {
  cart?: number;
}

export function testSessions(store: Store): void {
  let kv: KvClient;
  let server: Server;
  /** The requests that the store has received. */
  const asked: string[] = [];

  beforeAll(async () => {
    kv = new KvClient(store.endpoints, { timeout: '1m' }).namespace('sessions');
    const client = new KvClient(store.endpoints, {
      timeout: '1m',
      fetch: (url, request) => {
        asked.push(`${request?.method} ${String(request?.body)}`);
        return fetch(url, request);
      },
    });
    const middleware = session({
      store: sessionStore(client, { Store: session.Store }),
      secret: 'of the test',
      resave: false,
      saveUninitialized: false,
      cookie: { maxAge: 600_000 },
    });
    server = createServer((request, response) => {
      const { url = '' } = request;
      middleware(request as never, response as never, () => {
        const { session: own } = request as unknown as { session: Cart & session.Session };
        answer(url, own)
          .then((text) => response.end(text))
          .catch(crash);
      });
    }).listen(0, '127.0.0.1');
    await once(server, 'listening');
  });
  afterAll(() => {
    server.close();
    server.closeAllConnections();
  });

  async function answer(path: string, own: Cart & session.Session): Promise<string> {
    if (path === '/logout') {
      await new Promise((resolve) => own.destroy(resolve));
      return 'bye';
    }
    if (path === '/save') {
      await new Promise((resolve) => own.save(resolve));
      return String(own.cookie.maxAge);
    }
    if (path === '/remember') {
      own.cookie.maxAge = DAY_MS;
      return 'remembered';
    }
    if (path !== '/read') own.cart = (own.cart ?? 0) + 1;
    return String(own.cart);
  }

  async function ask(path: string, cookie = ''): Promise<{ text: string; cookie: string }> {
    const { port } = server.address() as AddressInfo;
    const response = await fetch(`http://127.0.0.1:${port}${path}`, { headers: { cookie } });
    const [given = cookie] = response.headers.getSetCookie();
    return { text: await response.text(), cookie: given.split(';')[0] ?? '' };
  }

  async function stored() {
    for await (const entry of kv.list('session/')) return entry;
    return undefined;
  }

  test('a session lasts from request to request, and extending it writes no data', async () => {
    const { cookie } = await ask('/add');
    expect((await ask('/add', cookie)).text).toBe('2');
    await kv.expire((await stored())?.key ?? '', '9m');
    const before = await stored();
    asked.length = 0;
    expect((await ask('/read', cookie)).text).toBe('2');
    expect(asked).toEqual(['GET undefined', expect.stringMatching(/^PATCH/)]);
    expect(asked[1]).not.toContain('cart');
    const after = await stored();
    expect(after?.value).toEqual(before?.value);
    expect(Number(after?.expiresAt)).toBeGreaterThan(Number(before?.expiresAt));
    await ask('/logout', cookie);
    expect(await stored()).toBeUndefined();
  });

  test('a session that was extended beyond the time in its stored cookie survives a save', async () => {
    const { cookie } = await ask('/add');
    const { key = '', value } = (await stored()) ?? {};
    // The session as `touch` leaves it, after more than `maxAge` without a change.
    const aged = { ...(value as Cart), cookie: { originalMaxAge: 600_000, expires: new Date(1) } };
    await kv.put(key, aged, { ttl: 'keep' });
    expect(Number((await ask('/save', cookie)).text)).toBeGreaterThan(0);
    expect((await ask('/read', cookie)).text).toBe('1');
    // A request that has read the session before others extended it.
    const id = key.slice('session/'.length);
    const late = { ...aged, cart: 5 };
    await new Promise((resolve) => sessionStore(kv).set(id, late, resolve));
    expect((await ask('/read', cookie)).text).toBe('5');
    await ask('/logout', cookie);
  });

  test('a bad session passes an error to the callback, and a time to live of 0 means no expiry', async () => {
    const sessions = sessionStore(kv, { ttl: 0 });
    const set = (data: object) =>
      new Promise((resolve) => sessions.set('s', { cookie: {}, ...data }, resolve));
    expect(await set({ cart: new Map() })).toMatchObject({ code: 'INVALID_ARGUMENT' });
    expect(await set({ cart: 1 })).toBeNull();
    expect(await stored()).toMatchObject({ value: { cart: 1 }, expiresAt: undefined });
    await kv.put('session/s', Buffer.from('{bad'), { contentType: 'application/json' });
    const error = await new Promise((resolve) => sessions.get('s', resolve));
    expect(error).toMatchObject({ code: 'INVALID_ARGUMENT', details: { key: 'session/s' } });
    await kv.delete('session/s');
  });

  test('a session keeps a changed maxAge, although its data has not changed', async () => {
    const { cookie } = await ask('/add');
    await ask('/remember', cookie);
    expect((await ask('/read', cookie)).text).toBe('1');
    expect(Number((await stored())?.expiresAt)).toBeGreaterThan(Date.now() + DAY_MS / 2);
    await ask('/logout', cookie);
  });

  test('with disableTouch, a session is not extended', async () => {
    const sessions = sessionStore(kv, { disableTouch: true });
    const { revision } = await kv.put('session/s', { cookie: {} });
    await promisify(sessions.touch.bind(sessions))('s', { cookie: {} });
    expect((await stored())?.revision).toBe(revision);
    await kv.delete('session/s');
  });

  test('all sessions can be counted, read, and destroyed for good', async () => {
    const sessions = sessionStore(kv);
    const length = promisify(sessions.length.bind(sessions));
    const ids = Array.from({ length: 101 }, (_, i) => `id-${i}`).sort();
    await Promise.all(ids.map((id) => kv.put(`session/${id}`, { cookie: {} })));
    expect(await length()).toBe(ids.length);
    expect(await promisify(sessions.all.bind(sessions))()).toEqual(
      ids.map((id) => ({ id, cookie: {} })),
    );
    await promisify(sessions.clear.bind(sessions))();
    await promisify(sessions.set.bind(sessions))('id-0', { cookie: {} });
    expect(await length()).toBe(0);
  });
}
