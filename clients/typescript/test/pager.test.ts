import type { ViewSource } from '../src/live/view/source.ts';
import { cachedView } from '../src/live/view/view-cache.ts';
import { KvError } from '../src/model/errors.ts';

/** Grows a view whose larger watch is refused this often, and returns its last snapshot. */
async function grownAfter(refusals: number) {
  let refusalsLeft = refusals;
  const sourceOf =
    (limit = 2): ViewSource<{ key: string }> =>
    async (publish, signal) => {
      if (limit > 3 && refusalsLeft-- > 0) throw new KvError('RATE_LIMITED', 'too many watches');
      const entries = Array.from({ length: limit }, (_, n) => ({ key: `k${10 + n}` }));
      publish({ entries, positions: entries, revision: 1 });
      await new Promise((resolve) => signal.addEventListener('abort', resolve));
    };
  const view = cachedView({}, [], { limit: 2, sourceOf }).paged();
  let stop = (): void => undefined;
  await new Promise<void>((resolve) => {
    stop = view.subscribe(({ status, entries, hasMore, isLoadingMore }) => {
      if (status === 'failed' || entries.length > 2) resolve();
      else if (hasMore && !isLoadingMore) queueMicrotask(view.loadMore);
    });
  });
  const snapshot = view.getSnapshot();
  stop();
  return snapshot;
}

test('a view grows although its former watch still counted toward the limit of watches', async () => {
  expect(await grownAfter(1)).toMatchObject({ status: 'ready', entries: { length: 4 } });
});

test('a second refusal fails the view', async () => {
  expect(await grownAfter(2)).toMatchObject({ status: 'failed', error: { code: 'RATE_LIMITED' } });
});
