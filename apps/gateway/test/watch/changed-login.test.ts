/** Watches and views of a client whose `token` function returns other credentials than before. */
import 'reflect-metadata';
import { setImmediate as nextTurn } from 'node:timers/promises';
import { KvClient, type View, type ViewSnapshot } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { storeRules, usersOf } from '../../test-support/access-rules.ts';
import { gatewayForAllTests } from '../../test-support/gateway-harness.ts';
import { userAuthenticator } from '../../test-support/user-authenticator.ts';

const DENIED = { code: 'PERMISSION_DENIED' };
const gateway = gatewayForAllTests(userAuthenticator);
let kv: KvClient;
let person: string;
let sockets: number;

class CountedSocket extends WebSocket {
  readonly number = ++sockets;
}

function connect(place: string, token: () => string | Promise<string>): void {
  if (place === 'page') Object.assign(globalThis, { document: {} });
  const options = { token, timeout: '60s', WebSocket: CountedSocket } as const;
  sockets = 0;
  kv = new KvClient(gateway.address, options);
}

/** Subscribes, and resolves with the first snapshot that has loaded. */
function loaded(view: View<unknown>): Promise<ViewSnapshot<unknown>> {
  return new Promise((resolve) => {
    view.subscribe((snapshot) => snapshot.status !== 'loading' && resolve(snapshot));
  });
}

afterEach(() => {
  Reflect.deleteProperty(globalThis, 'document');
  return kv.close();
});

test.each([
  ['page', 'jti', 1],
  ['page', 'uti', 1],
  ['page', 'fva', 1],
  ['page', 'unknown', 3],
  ['server', 'jti', 7],
  ['server', 'unknown', 7],
])(
  'in a %s with a new claim %s in each token, three rounds of views open %i sockets',
  async (place, claim, count) => {
    let minted = 0;
    connect(place, () => `e30.${btoa(JSON.stringify({ sub: 'ann', [claim]: ++minted }))}.x`);
    await loaded(kv.view('first/'));
    for (const round of ['a', 'b'])
      await Promise.all([1, 2, 3].map((n) => loaded(kv.view(`${round}/${n}/`))));
    expect(sockets).toBe(count);
  },
);

describe.each(['page', 'program'])('after another person has logged in to a %s', (place) => {
  beforeAll(async () => {
    const names = ['ann', 'bob'];
    const roles = names.map((name) => ({
      name,
      permissions: [`kvstore:*:${name}/*`, 'kvstore:*:all/*'],
    }));
    const users = usersOf(roles, 'secret');
    await storeRules(gateway, { roles, users });
  });
  beforeEach(() => {
    person = 'ann';
    connect(place, async () => `Basic ${btoa(`${person}:secret`)}`);
  });

  test.each(['open', 'opening'])(
    "new watches on an %s socket have the new person's permissions",
    async (state) => {
      const shared = kv.watch('all/');
      if (state === 'open') await shared.ready;
      else await nextTurn();
      person = 'bob';
      await expect(kv.watch('ann/').ready).rejects.toMatchObject(DENIED);
      await Promise.all([kv.watch('bob/').ready, shared.ready]);
      await kv.put('all/1', 1);
      expect((await shared.next()).value?.key).toBe('all/1');
      expect(sockets).toBe(2);
    },
  );

  test('a new subscriber of a running view gets no entry of the former person', async () => {
    await kv.put('ann/1', 1);
    const [view, other] = [kv.view('ann/'), kv.view('ann/1')];
    const [first] = await Promise.all([loaded(view), loaded(other)]);
    expect(await loaded(view)).toBe(first);
    person = 'bob';
    expect(await loaded(view)).toMatchObject({ error: DENIED, entries: [] });
    await eventually('the other view is empty', () => other.getSnapshot().entries.length === 0);
    person = 'ann';
    expect((await loaded(view)).entries).toHaveLength(1);
  });

  test('a refused view loads on retry', async () => {
    await kv.watch('all/').ready;
    const view = kv.view('bob/');
    expect((await loaded(view)).error).toMatchObject(DENIED);
    person = 'bob';
    view.retry();
    await eventually('the view has loaded', () => view.getSnapshot().status === 'ready');
  });
});
