import { pair, Region } from './pair.test-support.ts';

afterEach(() => Region.closeAll());

test('a standby follows the appends and corrections of a series, and counts the same usage', async () => {
  const [primary, standby] = await pair();
  const append = (region: Region, value: number) =>
    region.call('POST', 'series/s', { samples: [{ time_ms: 1, value }] });
  for (const value of [3, 1, 4, 2]) await append(primary, value);
  await standby.catchUp(primary);
  expect(await append(standby, 9)).toHaveProperty('code');
  expect(await standby.call('GET', 'series/s')).toMatchObject({
    samples: [{ time_ms: 1, value: 2 }],
  });
  const { groups } = await primary.call('GET', 'usage?delimiter=/');
  expect(await standby.call('GET', 'usage?delimiter=/')).toMatchObject({ keys: 5, groups });
});
