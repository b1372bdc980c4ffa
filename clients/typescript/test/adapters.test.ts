/** A cache or a session store can fail immediately, instead of waiting for the store. */
import { KvClient } from '@kvstore/client';
import { KeyvKvStore } from '@kvstore/client/keyv';
import { sessionStore } from '@kvstore/client/sessions';

let tries: number;
const kv = new KvClient('store.invalid', {
  fetch: () => {
    tries++;
    return Promise.reject(Object.assign(new Error('refused'), { code: 'ECONNREFUSED' }));
  },
});
const cache = new KeyvKvStore(kv, { retry: false });
const sessions = sessionStore(kv, { retry: false });
const session = { cookie: {} };
const failure = (call: (done: (error?: unknown) => void) => void) =>
  new Promise((_resolve, reject) => call(reject));

test.each<[string, () => Promise<unknown>]>([
  ['get', () => cache.get('k')],
  ['getMany', () => cache.getMany(['k', 'l'])],
  ['has', () => cache.has('k')],
  ['hasMany', () => cache.hasMany(['k'])],
  ['set', () => cache.set('k', 1)],
  ['set with an expiry', () => cache.set('k', 1, Date.now() + 600_000)],
  ['delete', () => cache.delete('k')],
  ['clear', () => cache.clear()],
  ['iterator', () => cache.iterator().next()],
  ['get of a session', () => failure((done) => sessions.get('k', done))],
  ['set of a session', () => failure((done) => sessions.set('k', session, done))],
  ['touch of a session', () => failure((done) => sessions.touch('k', session, done))],
  ['destroy of a session', () => failure((done) => sessions.destroy('k', done))],
])('with retry: false, %s is tried once', async (_name, call) => {
  tries = 0;
  await expect(call()).rejects.toMatchObject({ code: 'UNAVAILABLE' });
  expect(tries).toBe(1);
});
