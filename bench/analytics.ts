/** Time and memory of `du` and of an aggregate: see `scans.ts`. */
import { putEntries } from './load/put-entries.ts';
import { benchScans, type Workload } from './scans.ts';

const scans: Workload['scans'] = {
  du: async (kv) => (await kv.usage('order/')).keys,
  'du --keys': async (kv) => (await kv.usage('order/', { delimiter: '' })).keys,
  aggregate: async (kv) =>
    (await kv.aggregate('order/', { field: '/total', groupBy: '/shop' })).count,
};

const entry = (n: number) => ({
  key: `order/${n % 100}/${n}`,
  value: JSON.stringify({ id: n, shop: `shop-${n % 20}`, total: (n % 9_999) / 100, paid: true }),
});

export function benchAnalytics(args: readonly string[]): Promise<unknown> {
  return benchScans('analytics', args, {
    scans,
    prepare: (url, keys, before) => putEntries(url, before, keys, entry),
  });
}
