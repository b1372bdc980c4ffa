import { figuresOf, type Sample } from './figures.ts';
import { readLightOptions } from './options.ts';
import { summaryOf } from './page.ts';

function sample(store: string, latenciesMs: number[], perSecond?: number): Sample {
  const followers = (perRequest: number) => [
    { role: 'follower', thread: 'main', processes: 2, perRequest },
  ];
  const cost = { cpuMicros: followers(100), wakeUps: followers(3) };
  return { store, latenciesMs, cost, ...(perSecond !== undefined && { perSecond }) };
}

const singles = figuresOf({
  work: { load: 'single', protocol: 'rest', operation: 'get' },
  samples: [
    [sample('nodes', [4, 4, 90]), sample('etcd', [2])],
    [sample('etcd', [8]), sample('nodes', [10])],
    [sample('nodes', [5]), sample('etcd', [3])],
  ].flat(),
});

const bursts = figuresOf({
  work: { load: 'burst', protocol: 'client', operation: 'put' },
  samples: [sample('nodes', [1], 300), sample('etcd', [1], 200)],
});

test('the speed of single calls compares the p50 within each round, in either order of stores', () => {
  expect(singles.stores[0]?.speed).toMatchObject({ median: 0.6, pairs: [0.5, 0.8, 0.6] });
});

test('p50 is the median of the rounds, and p99 covers the calls of all rounds', () => {
  expect(singles.stores[0]).toMatchObject({ p50Ms: 5, p99Ms: 90 });
});

test('the speed of a burst compares the rates', () => {
  expect(bursts.stores[0]?.speed.median).toBe(1.5);
});

test('a row has our figures beside those of etcd, and a rate only for a burst', () => {
  const summary = summaryOf({
    commit: 'abc1234',
    machine: { cpus: 2, model: 'Some CPU', memoryGB: 8, node: 'v26.0.0', fileSystem: 'ext4' },
    peer: 'etcd 3.5.0',
    sizes: readLightOptions([]).sizes,
    works: [singles, bursts],
    idle: [],
    warnings: [],
  }).replaceAll(/ +/g, ' ');
  expect(summary).toContain(
    '| REST get | `nodes` | 0.60 (0.50–0.80) | 5.00/3.00 | 90.0/8.0 | 200/200 | 6.0/6.0 |',
  );
  expect(summary).toContain('| client put | `nodes` | 1.50 (1.50–1.50) | 300/200 | 1.00/1.00 |');
});
