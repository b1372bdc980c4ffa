/** Programs on a full store: a person logs out, and a queue drains. */
import { createServer } from 'node:http';
import { sessionStore } from '@kvstore/client/sessions';
import { eventually, listenLocally } from '@kvstore/testing';
import session from 'express-session';
import { fillUntilRefused, CASE_MS_MAX, ONE_NODE, SmallStore } from './small-store.ts';

type Middleware = ReturnType<typeof session>;
type Request = Parameters<Middleware>[0];
type Response = Parameters<Middleware>[1];

const JOBS = 10_000;

function answer({ url, session: visitor }: Request, reply: (isOk: boolean) => void): void {
  if (url === '/login') Object.assign(visitor, { user: 'ada' });
  if (url !== '/logout') return reply('user' in visitor);
  // Passport saves the session without its user first.
  Reflect.deleteProperty(visitor, 'user');
  visitor.save((saving) => visitor.destroy((destroying) => reply(!saving && !destroying)));
}

test(
  'a person logs out, and a queue of 10,000 jobs drains',
  async () => {
    await using store = new SmallStore(ONE_NODE, 200);
    await store.start();
    const { kv } = store;
    const queue = kv.queue<{ n: number; text: string }>('mails');
    for (let from = 0; from < JOBS; from += 500) {
      const add = (_: unknown, n: number) => queue.add({ n: from + n, text: 'x'.repeat(200) });
      await Promise.all(Array.from({ length: 500 }, add));
    }
    const sessions = sessionStore(kv, { Store: session.Store }) as session.Store;
    const middleware = session({
      store: sessions,
      secret: 'test',
      resave: false,
      saveUninitialized: false,
    });
    await using server = createServer((request, response) =>
      middleware(request as Request, response as Response, () =>
        answer(request as Request, (isOk) => response.end(String(isOk))),
      ),
    );
    const site = `http://127.0.0.1:${await listenLocally(server)}`;
    const cookie = (await fetch(`${site}/login`)).headers.getSetCookie().join();
    const visit = async (path: string) =>
      (await fetch(site + path, { headers: { cookie } })).json();

    await fillUntilRefused(store);
    expect([await visit('/user'), await visit('/logout'), await visit('/user')]).toEqual([
      true,
      true,
      false,
    ]);

    const done = new Set<number>();
    const worker = await queue.work(
      async ({ data: { n }, attempt, complete }) => {
        if (n % 1_000 === 1 && attempt === 1) throw new Error('the first attempt fails');
        if (n % 10 === 0) await complete((tx) => tx.put(`sent/${n}`, true));
        done.add(n);
      },
      { concurrency: 64, attempts: 2, backoff: 0, onError: () => undefined },
    );
    await eventually('jobs are done while the store is full', async () => {
      const doneBefore = done.size;
      await eventually('more jobs are done', () => done.size > doneBefore + 100);
      const isFull = (await store.refusal()).includes('the disk is full');
      // The store may have found room since it was filled.
      if (!isFull) await fillUntilRefused(store);
      return isFull;
    });
    await store.compactUntil('all jobs are done', async () => done.size === JOBS);
    await worker.stop();
    expect(Object.values(await queue.counts()).every((count) => count === 0)).toBe(true);
    expect(await kv.count('sent/')).toBe(JOBS / 10);
  },
  CASE_MS_MAX,
);
