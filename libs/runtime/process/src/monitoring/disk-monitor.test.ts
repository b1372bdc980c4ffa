import { DiskReport } from './disk-monitor.ts';

test('a full disk is reported once, and so is its recovery', () => {
  const lines: string[] = [];
  const report = new DiskReport(
    { event: (level, message) => void lines.push(`${level} ${message}`) },
    '/data',
  );
  for (const why of [undefined, 'ENOSPC', 'ENOSPC', 'ENOSPC still', undefined, undefined]) {
    report.logIfChanged(why);
  }
  report.logIfChanged('EDQUOT');
  expect(lines).toEqual([
    'error the disk of /data takes no more data: ENOSPC',
    'info the disk of /data takes data again',
    'error the disk of /data takes no more data: EDQUOT',
  ]);
});

test.each([
  ['write log/spare.tmp: ENOSPC: no space left on device, write', 'free space'],
  ['write log/spare.tmp: EDQUOT: disk quota exceeded', 'free space'],
  ['manifest.db: SQLITE_FULL', 'free space'],
  ['the segment worker failed: Error: EMFILE: too many open files', 'open files'],
  ['the segment worker failed: Error: something else', 'named in the message'],
])('for "%s" the remedy is to fix "%s"', (why, remedy) => {
  const told: unknown[] = [];
  new DiskReport({ event: (_level, _message, fields) => told.push(fields) }, '/data').logIfChanged(
    why,
  );
  expect(told).toEqual([expect.objectContaining({ remedy: expect.stringContaining(remedy) })]);
});
