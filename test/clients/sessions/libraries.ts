/** The session store behind the real libraries. A handler that awaits the other party decides each race. */
import { promisify } from 'node:util';
import { KvClient } from '@kvstore/client';
import type { Store } from '../../support/store.ts';
import {
  expressSite,
  fastifySite,
  type Handler,
  MAX_AGE_MS,
  type Site,
  type SiteRequest,
} from './sites.ts';

const user: Handler = ({ session }) => session.user;
const logIn = async (request: SiteRequest) => {
  const error = await call(request, 'regenerate');
  request.session.user = 'ada';
  return (error as { code?: string } | null)?.code;
};

function call({ session }: SiteRequest, method: 'destroy' | 'regenerate') {
  return new Promise((resolve) => session[method](resolve));
}

export function testLibraries(store: Store): void {
  let kv: KvClient;
  let site: Site;
  let visit: ReturnType<Site['browser']>;
  /** Runs once, before the site sends its next transaction that deletes a session. */
  let beforeDestroy: (() => Promise<unknown>) | undefined;

  const stored = () => Array.fromAsync(kv.list<{ user?: string }>('session/'));
  const logins = async () => (await stored()).filter(({ value }) => value.user !== undefined);
  const onlyKey = async () => (await stored())[0]?.key ?? '';

  function useSite(start: (kv: KvClient) => Promise<Site>): void {
    beforeEach(async () => {
      kv = new KvClient(store.endpoints).namespace('sessions');
      await kv.deleteRange({ start: '\0' });
      site = await start(new KvClient(store.endpoints, { timeout: '1m', fetch: pausingFetch }));
      visit = site.browser();
      await visit(logIn);
    });
    afterEach(() => site[Symbol.asyncDispose]());
  }

  async function pausingFetch(url: string, request?: RequestInit): Promise<Response> {
    const pause = beforeDestroy;
    if (pause !== undefined && JSON.stringify(request?.body ?? '').includes('delete')) {
      beforeDestroy = undefined;
      await pause();
    }
    return fetch(url, request);
  }

  describe.each([
    ['express-session', expressSite],
    ['@fastify/session', fastifySite],
  ])('%s', (_name, start) => {
    useSite(start);

    describe.each<[string, () => Promise<unknown>]>([
      ['a logout', () => visit((request) => call(request, 'destroy'))],
      ['a regeneration', () => visit((request) => call(request, 'regenerate'))],
      ['a delete of the key', async () => kv.delete(await onlyKey())],
      ['destroyAll', () => site.sessions.destroyAll('ada')],
    ])('%s is not undone by a running request', (_end, end) => {
      test.each<[string, Handler]>([
        ['reads', user],
        ['writes', ({ session }) => (session.note = 'x')],
        ['writes a large value', ({ session }) => void (session.note = 'x'.repeat(400_000))],
        ['regenerates', logIn],
      ])('that %s', async (_does, goOn) => {
        await kv.expire(await onlyKey(), '1m');
        await visit((request) => end().then(() => goOn(request)));
        expect(await logins()).toEqual([]);
      });
    });

    test('regenerating an ended session fails with ENOENT', async () => {
      const late: Handler = (request) => site.sessions.destroyAll('ada').then(() => logIn(request));
      expect(await visit(late)).toBe('ENOENT');
    });

    test('destroyAll ends a session that is regenerated and not saved yet', async () => {
      await visit((request) => logIn(request).then(() => site.sessions.destroyAll('ada')));
      expect(await logins()).toEqual([]);
    });

    test('100 requests that only read write nothing, until a tenth of the time has passed', async () => {
      const { revision } = await kv.listPage();
      for (let i = 0; i < 100; i++) expect(await visit(user)).toBe('ada');
      expect(await kv.listPage()).toMatchObject({ revision });

      // After a tenth of the time, the key has just the maximum age left.
      await kv.expire(await onlyKey(), MAX_AGE_MS / 1_000 - 1);
      const before = Date.now();
      await visit(user);
      expect(Number((await stored())[0]?.expiresAt)).toBeGreaterThan(before + 1.09 * MAX_AGE_MS);
    });

    test('a session is valid while its key lives, although its stored cookie has expired', async () => {
      await kv.patch(await onlyKey(), { cookie: { expires: new Date(1) } });
      expect(await visit(user)).toBe('ada');
    });

    test('a listed session is destroyed by its id, and its key is refused', async () => {
      const destroy = promisify(site.sessions.destroy);
      const [listed] = await site.sessions.list('ada');
      await expect(destroy(await onlyKey())).rejects.toThrow('not its key');
      await destroy(listed?.id ?? '');
      expect(await visit(user)).toBeUndefined();
    });
  });

  describe('the new id of express-session', () => {
    useSite(expressSite);

    test('is ended if it is saved between the lookup and the write of destroyAll', async () => {
      // Another instance, because one client keeps the order of its calls on a key.
      await using other = await expressSite(new KvClient(store.endpoints, { timeout: '1m' }));
      const elsewhere = other.browser();
      await elsewhere(logIn);
      beforeDestroy = () => elsewhere(logIn);
      await site.sessions.destroyAll('ada');
      expect(beforeDestroy).toBeUndefined();
      expect(await logins()).toEqual([]);
    });

    test('is given to both requests of a login form that is sent twice', async () => {
      const newcomer = site.browser();
      await newcomer(({ session }) => (session.note = 'a CSRF token'));
      await newcomer((request) => newcomer(logIn).then(() => logIn(request)));
      expect(await newcomer(user)).toBe('ada');
    });
  });
}
