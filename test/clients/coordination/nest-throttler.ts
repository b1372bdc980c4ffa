import { setTimeout as sleep } from 'node:timers/promises';
import type { Fetch } from '@kvstore/client';
import { KvThrottlerStorage } from '@kvstore/client/nest';
import { eventually } from '@kvstore/testing';
import { hours, seconds, type ThrottlerStorage } from '@nestjs/throttler';
import type { Clients } from './clients.ts';

export function testNestThrottler({ connect, connectLosingAnswerTo }: Clients): void {
  test('exactly the limit passes of a burst on two replicas, in three requests', async () => {
    let requests = 0;
    const counting: Fetch = (url, request) => {
      requests++;
      return fetch(url, request);
    };
    const burst = (storage: ThrottlerStorage) =>
      Array.from({ length: 150 }, () =>
        storage.increment('ada', hours(1), 50, hours(1), 'default'),
      );
    const replicas = [1, 2].map(() => new KvThrottlerStorage(connect({ fetch: counting })));
    const passed = (await Promise.all(replicas.flatMap(burst))).filter((hit) => !hit.isBlocked);
    expect(passed.map((hit) => hit.totalHits)).toEqual(Array.from({ length: 50 }, (_, n) => n + 1));
    expect(requests).toBe(3);
  });

  test.each([
    [0, 1],
    [5, 5],
  ])('a blockDuration of %d hours blocks one key of one throttler for %d', async (block, left) => {
    const storage = new KvThrottlerStorage(connect());
    const hit = (key = 'ada', name = 'default') =>
      storage.increment(key, hours(1), 1, hours(block), name);
    const first = { totalHits: 1, timeToExpire: 3_600, isBlocked: false, timeToBlockExpire: 0 };
    expect(await hit()).toEqual(first);
    for (const { timeToBlockExpire } of [await hit(), await hit()])
      expect(Math.ceil(timeToBlockExpire / 3_600)).toBe(left);
    expect([await hit('bob'), await hit('ada', 'other')]).toEqual([first, first]);
  });

  test('a block ends although the hits go on', async () => {
    const storage = new KvThrottlerStorage(connect());
    const hit = () => storage.increment('ada', hours(1), 1, seconds(1), 'default');
    await hit();
    expect((await hit()).isBlocked).toBe(true);
    await eventually('a hit passes', async () => !(await hit()).isBlocked);
  });

  test('a failed request does not fail the hits that wait for it', async () => {
    const storage = new KvThrottlerStorage(connectLosingAnswerTo('ada'));
    const hit = () => storage.increment('ada', hours(1), 5, 0, 'default');
    expect(await Promise.allSettled([hit(), Promise.resolve().then(hit)])).toMatchObject([
      { reason: { code: 'COMMIT_UNKNOWN' } },
      { value: { totalHits: 2 } },
    ]);
  });

  test.each([0, 100])(
    'a window of 100 ms with a block of %d ms ends before its key expires',
    async (blockMs) => {
      const storage = new KvThrottlerStorage(connect());
      const hit = () => storage.increment('ada', 100, 1, blockMs, 'default');
      const burst = await Promise.all([hit(), hit()]);
      expect(burst.map(({ isBlocked }) => isBlocked)).toEqual([false, true]);
      await sleep(150);
      expect(await hit()).toMatchObject({ totalHits: 1, isBlocked: false, timeToExpire: 1 });
    },
  );

  test('a window that is not a whole number of seconds lasts', async () => {
    const storage = new KvThrottlerStorage(connect());
    const hit = () => storage.increment('ada', hours(1) + 500, 1, hours(1) + 1, 'default');
    const hits = [await hit(), await hit(), await hit()];
    expect(hits.map(({ totalHits }) => totalHits)).toEqual([1, 2, 3]);
  });

  test('a window without a length is refused', async () => {
    const storage = new KvThrottlerStorage(connect());
    await expect(storage.increment('ada', 0, 1, 0, 'default')).rejects.toThrow('milliseconds');
  });
}
