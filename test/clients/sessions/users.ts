/** The sessions of a user, beside an instance that has no `userOf`. */
import { promisify } from 'node:util';
import { type Fetch, KvClient } from '@kvstore/client';
import { sessionStore } from '@kvstore/client/sessions';
import { eventually } from '@kvstore/testing';
import type { Store } from '../../support/store.ts';

export function testUsers(store: Store): void {
  let kv: KvClient;

  const instance = (send: Fetch = fetch) =>
    sessionStore(new KvClient(store.endpoints, { timeout: '1m', fetch: send }), {
      userOf: (session) => session['user'],
    });
  const idsOf = async (user: string | number, sessions = instance()) =>
    (await sessions.list(user)).map(({ id }) => id);
  const save = (id: string, data: object) =>
    promisify(sessionStore(kv).set)(id, { cookie: {}, ...data });
  const saveOthers = (count: number) =>
    Promise.all(
      Array.from({ length: count }, (_, n) =>
        kv.put(`session/other-${n}`, { cookie: {}, user: n }),
      ),
    );

  beforeEach(async () => {
    kv = new KvClient(store.endpoints, { timeout: '1m' }).namespace('sessions');
    await kv.deleteRange({ start: '\0' });
  });

  test('sessions from before and after the first lookup are listed and ended, and no others', async () => {
    await save('before', { user: 'ada' });
    await save('passed-on', { user: 'ada' });
    await save('anonymous', {});
    await kv.put('session/damaged', '{bad');
    expect(await idsOf('ada')).toEqual(['before', 'passed-on']);
    await save('large', { user: 'ada', note: 'x'.repeat(400_000) });
    await save('passed-on', { user: 'ada/2' });
    await save('number', { user: 7 });
    expect(await idsOf('ada')).toEqual(['before', 'large']);
    await instance().destroyAll('ada');
    await save('later', { user: 'ada' });
    expect(await idsOf('ada')).toEqual(['later']);
    expect([await idsOf('ada/2'), await idsOf('7')]).toEqual([['passed-on'], ['number']]);
  });

  test('a marker is extended with its session', async () => {
    await kv.put('session/s', { cookie: {}, user: 'ada' }, { ttl: '1m' });
    await idsOf('ada');
    await kv.expire('session/s', '1h');
    await idsOf('bob');
    const [marker] = await Array.fromAsync(kv.list('user/'));
    const session = await kv.get('session/s');
    expect(Number(marker?.expiresAt)).toBeGreaterThanOrEqual(Number(session?.expiresAt));
  });

  test('instances share the scan, and a later lookup reads no session of another user', async () => {
    await saveOthers(600);
    await save('zz', { user: 'ada' });
    expect(await Promise.all([idsOf('ada'), idsOf('ada')])).toEqual([['zz'], ['zz']]);
    const { revision } = await kv.listPage();
    const answers: string[] = [];
    const recording: Fetch = async (url, request) => {
      const response = await fetch(url, request);
      answers.push(await response.clone().text());
      return response;
    };
    expect(await idsOf('ada', instance(recording))).toEqual(['zz']);
    expect(answers).toHaveLength(4);
    expect(answers.join()).not.toContain('other-');
    expect(await kv.listPage()).toMatchObject({ revision });
  });

  test('the index catches up by itself after 1,000 requests', async () => {
    const set = promisify(instance().set);
    const session = { cookie: {}, user: 'ada' };
    await Promise.all(Array.from({ length: 1_000 }, () => set('s', session)));
    await eventually('the marker exists', async () => (await kv.count('user/')) === 1);
  });

  test.each([
    ['REVISION_COMPACTED', 410, /changes.*after=[^&]/],
    ['CURSOR_INVALID', 400, /changes.*after=[^&]/],
    ['QUOTA_EXCEEDED', 403, /transaction/],
  ])('a lookup is complete after %s', async (code, status, refused) => {
    await idsOf('ada');
    await saveOthers(300);
    await save('zz', { user: 'ada' });
    let refusals = 0;
    const refusing: Fetch = async (url, request) => {
      if (!refused.test(url)) return fetch(url, request);
      refusals++;
      const headers = { 'content-type': 'application/problem+json', 'kv-revision': '0' };
      return Response.json({ code, status, detail: code }, { status, headers });
    };
    expect(await idsOf('ada', instance(refusing))).toEqual(['zz']);
    expect(refusals).toBe(1);
  });

  test('a missing user or userOf is refused', async () => {
    await expect(instance().destroyAll(undefined as never)).rejects.toThrow('a name or a number');
    await expect(sessionStore(kv).list('ada')).rejects.toThrow('userOf');
  });
}
