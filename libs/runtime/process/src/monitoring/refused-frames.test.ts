import type { LogFields } from '@kvstore/lifecycle/logs';
import { RefusalReport } from './refused-frames.ts';

test('the first refusal is logged at once, later ones every ten seconds, and nothing without refusals', () => {
  const lines: LogFields[] = [];
  const report = new RefusalReport({
    event: (_level: string, _message: string, fields: LogFields = {}) => lines.push(fields),
  });
  expect(report.logIfDue({}, 0)).toBe(false);
  expect(report.logIfDue({ mac: 3 }, 500)).toBe(false);
  for (let ms = 1_000; ms < 10_500; ms += 500) {
    expect(report.logIfDue({ mac: 3 + ms, role: 1 }, ms)).toBe(true);
  }
  expect(lines).toEqual([
    { frames: { mac: 3 }, remedy: expect.stringContaining('cluster_secret') as string },
  ]);
  report.logIfDue({ mac: 3, role: 7 }, 10_500);
  report.logIfDue({ mac: 3, role: 7 }, 30_000);
  expect(lines.slice(1)).toEqual([
    { frames: { role: 7 }, remedy: expect.stringContaining('publishes') as string },
  ]);
});
