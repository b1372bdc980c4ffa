import { writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForAllTests } from '../../../../test/support/test-directory.ts';
import { DAY_MS, UsageHistory } from './usage-history.ts';

const directory = directoryForAllTests();
const log = { event: jest.fn() };
const open = (name: string) => UsageHistory.open(join(directory.path, name), log);

afterEach(() => log.event.mockClear());

test('a day records its last size and its highest rate, also after a restart', async () => {
  const history = await open('days');
  history.record({ atMs: DAY_MS, diskBytes: 1, peakRate: 9 });
  history.record({ atMs: DAY_MS + 5, diskBytes: 2, peakRate: 3 });
  history.record({ atMs: 2 * DAY_MS, diskBytes: 4, peakRate: 1 });
  await history.save();
  expect((await open('days')).days).toEqual([
    { atMs: DAY_MS + 5, diskBytes: 2, peakRate: 9 },
    { atMs: 2 * DAY_MS, diskBytes: 4, peakRate: 1 },
  ]);
  expect(log.event).not.toHaveBeenCalled();
});

test('a hundred days are kept, also when the clock is set back', async () => {
  const history = await open('many');
  for (let day = 1; day <= 150; day++)
    history.record({ atMs: day * DAY_MS, diskBytes: 0, peakRate: 0 });
  expect(history.days).toHaveLength(100);
  history.record({ atMs: 60 * DAY_MS, diskBytes: 0, peakRate: 0 });
  expect(history.days.map(({ atMs }) => atMs / DAY_MS).slice(-2)).toEqual([149, 150]);
  history.record({ atMs: DAY_MS, diskBytes: 0, peakRate: 0 });
  await history.save();
  expect((await open('many')).days).toEqual(history.days);
});

const day = '{"at_ms": 5, "disk_bytes": 1, "peak_rate": 1}';
test.each([
  '',
  'null',
  '{"format": 2, "days": []}',
  '{"format": 1, "days": [null]}',
  '{"format": 1, "days": [{"at_ms": "5"}]}',
  `{"format": 1, "days": [${day}, ${day}]}`,
])('a file with %p is logged, and the history starts over', async (text) => {
  writeFileSync(join(directory.path, 'bad'), text);
  expect((await open('bad')).days).toEqual([]);
  expect(log.event).toHaveBeenCalledWith(
    'warn',
    expect.stringContaining('starts over'),
    expect.anything(),
  );
});
