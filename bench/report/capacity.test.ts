import { capacityOf, capacityTable, medianCapacity } from './capacity.ts';

const threads = ['main', 'main', 'consensus'].map((name, tid) => ({
  name,
  tid,
  process: `node-${tid}`,
}));

/** Each node has one error. */
function measured(requests: readonly number[], cpuMicros: readonly number[]) {
  const loads = requests.map((succeeded) => ({
    succeeded,
    errors: 1,
    perSecond: succeeded,
    latencyMs: undefined,
  }));
  return capacityOf(loads, threads, new Map(cpuMicros.entries()), new Map([['node-2', 'leader']]));
}

test('the busiest single thread limits the requests of all nodes', () => {
  expect(measured([60, 40], [1000, 200, 500])).toMatchObject({
    capacity: 100_000,
    mainMicros: 10,
    otherMicros: 5,
    totalMicros: 17,
  });
  expect(measured([60, 40], [1000, 200, 2000])).toMatchObject({
    capacity: 50_000,
    limit: 'leader: consensus',
  });
});

test('a round in which a node answered nothing is refused', () => {
  expect(() => measured([60, 0], [1, 1, 1])).toThrow('answered no request');
});

test('the table has medians, and the errors of all rounds', () => {
  const one = medianCapacity([10, 20, 90].map((requests) => measured([requests], [1000])));
  const table = capacityTable({ reads: [one] }).replaceAll(/ +/g, ' ');
  expect(table).toContain('| reads | 1 | 20 | - | 3 | 20,000 | node-0: main |');
});
