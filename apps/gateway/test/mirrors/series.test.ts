import { pair, MemoryRegion } from './pair.test-support.ts';

afterEach(() => MemoryRegion.closeAll());

test('a standby follows the appends and corrections of a series, and counts the same usage', async () => {
  const [primary, standby] = await pair();
  const append = (region: MemoryRegion, value: number) =>
    region.call('POST', 'series/s', { samples: [{ time_ms: 1, value }] });
  for (const value of [3, 1, 4, 2]) await append(primary, value);
  await standby.catchUp(primary);
  expect(await append(standby, 9)).toHaveProperty('code');
  expect(await standby.call('GET', 'series/s?consistency=eventual')).toMatchObject({
    samples: [{ time_ms: 1, value: 2 }],
  });
  const { groups } = await primary.call('GET', 'usage?delimiter=/');
  expect(await standby.call('GET', 'usage?delimiter=/&consistency=eventual')).toMatchObject({
    keys: 5,
    groups,
  });
});

test('corrections still win in a full copy, which writes the blocks in the order of their keys', async () => {
  const primary = await MemoryRegion.start();
  const standby = await MemoryRegion.start(primary);
  const samples = [1, 2, 3, 4, 5, 6].map((time) => ({ time_ms: time, value: 4 }));
  for (const value of [1, 2, 3, 4]) {
    for (const sample of samples) {
      await primary.call('POST', 'series/s', { samples: [{ ...sample, value }] });
    }
  }
  await standby.mirror('follow');
  await standby.catchUp(primary);
  expect(await standby.call('GET', 'series/s?consistency=eventual')).toMatchObject({ samples });
});
