/** `Revisions` reads spans of the history from the newest back. Its pages must equal a plain list. */
import 'reflect-metadata';
import { KvClient, type ReplyOf } from '@kvstore/client';
import { forSeeds } from '@kvstore/testing';
import { GatewayHarness } from '../../test-support/gateway-harness.ts';

async function startStore(cleanup: AsyncDisposableStack) {
  const gateway = cleanup.adopt(await new GatewayHarness().start(), (it) => it.close());
  const url = `http://${gateway.address}`;
  return { gateway, kv: cleanup.adopt(new KvClient(url), (it) => it.close()) };
}

test('the pages list each retained revision of the prefix once, in dense and sparse stretches', async () => {
  await forSeeds(4, async (dice) => {
    await using cleanup = new AsyncDisposableStack();
    const { gateway, kv } = await startStore(cleanup);
    let written: number[] = [];
    let compactedAt = 0;
    for (let stretch = 0; stretch < 8; stretch++) {
      const folder = stretch % 2 === 0 ? 'app/' : 'other/';
      // Large values end the pages of the storage, so that dense spans are abandoned.
      const value = 'v'.repeat(folder === 'app/' ? dice.pick([1, 60_000]) : 1);
      const entries = Array.from(
        { length: 1 + dice.below(folder === 'app/' ? 40 : 400) },
        (_, n) => ({
          key: `${folder}${n}`,
          value,
        }),
      );
      const { results = [] } = await kv.call('BatchPut', { entries });
      const revisions = results.map(({ mod_revision: revision = 0 }) => revision);
      if (folder === 'app/') written.push(...revisions);
      if (stretch === 1 && dice.oneIn(2)) {
        await gateway.client.compact();
        [written, compactedAt] = [[], Math.max(...revisions)];
      }
    }
    for (const limit of [1, 7, 1_000]) {
      const listed: (number | undefined)[] = [];
      let page: ReplyOf<'Revisions'> = { next_cursor: '' };
      while (page.next_cursor !== undefined) {
        page = await kv.call('Revisions', { prefix: 'app/', limit, cursor: page.next_cursor });
        expect(page.revisions?.length ?? 0).toBeLessThanOrEqual(limit);
        listed.push(...(page.revisions ?? []).map(({ revision }) => revision));
      }
      expect(listed).toEqual(written.toSorted((a, b) => b - a));
      expect(page.oldest).toBe(compactedAt);
    }
  });
});

test('a revision with many long keys lists the first ones, and counts all', async () => {
  await using cleanup = new AsyncDisposableStack();
  const { kv } = await startStore(cleanup);
  const keys = Array.from({ length: 300 }, (_, n) => `app/${n}`.padEnd(1_024, '-'));
  const atomic = kv.atomic();
  for (const key of keys) atomic.set(key, 1);
  await atomic.commit();
  const [only, ...others] = await Array.fromAsync(kv.revisions('app/'));
  expect(others).toEqual([]);
  expect(only?.changeCount).toBe(300);
  expect(only?.changes.map(({ key }) => key)).toEqual(keys.slice(0, 256));
});
