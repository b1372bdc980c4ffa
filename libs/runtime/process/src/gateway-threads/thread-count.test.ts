import { budgetMemory } from '../memory/memory-budget.ts';
import { chooseThreads } from './thread-count.ts';

const MIB = 1024 ** 2;
const NODE = ['gateway', 'consensus', 'storage'] as const;
const LARGE = { cores: 8, limitBytes: 8192 * MIB };

test.each([
  [1, 8192, 1],
  [2, 8192, 1],
  [4, 8192, 3],
  [8, 256, 1],
  [8, 1023, 1],
  [8, 1024, 2],
  [8, 2047, 3],
  [8, 2048, 4],
  [64, 65_536, 8],
])('auto on %i cores in %i MiB chooses %i, which fits', (cores, mib, gatewayThreads) => {
  const machine = { cores, limitBytes: mib * MIB };
  expect(chooseThreads('auto', NODE, machine)).toEqual({ gatewayThreads });
  const budget = budgetMemory({ ...machine, parts: NODE, set: {}, gatewayThreads });
  expect(budget.warning).toBeUndefined();
});

test('threads share the memory for requests, and too many for the limit cause a warning', () => {
  const budget = (mib: number, gatewayThreads: number) =>
    budgetMemory({ cores: 8, limitBytes: mib * MIB, parts: NODE, set: {}, gatewayThreads });
  expect(4 * budget(2048, 4).bodyBytes).toBeLessThan(budget(2048, 1).bodyBytes);
  expect(budget(256, 4).warning).toContain('it may be killed');
});

test('a process that cannot have threads runs one, and says why', () => {
  expect(chooseThreads('auto', ['gateway'], LARGE)).toEqual({ gatewayThreads: 1 });
  expect(chooseThreads(4, ['gateway'], LARGE)).toEqual({
    gatewayThreads: 1,
    warning: expect.stringContaining('start more gateways'),
  });
});
