import type { LogFields } from '@kvstore/lifecycle/logs';
import { SecondSecretReport } from './second-secret.ts';

test('logs once a minute who signs with the second secret, and logs when that has stopped', () => {
  const lines: string[] = [];
  const report = new SecondSecretReport({
    event: (_level: string, message: string, { from = '' }: LogFields = {}) =>
      lines.push(`${message} ${String(from)}`),
  });
  const check = (
    atSeconds: number,
    counts: Readonly<Record<string, number>>,
  ): readonly string[] => {
    lines.length = 0;
    report.check(new Map(Object.entries(counts)), atSeconds * 1_000);
    return [...lines];
  };
  const keep = 'cluster_secret_also is in use: keep it';
  expect(check(0, {})).toEqual([]);
  expect(check(1, { 'storage/node-2': 3 })).toEqual([`${keep} storage/node-2`]);
  expect(check(30, { 'storage/node-2': 9, 'gateway/g': 1 })).toEqual([]);
  expect(check(61, { 'storage/node-2': 9, 'gateway/g': 1 })).toEqual([
    `${keep} gateway/g, storage/node-2`,
  ]);
  expect(check(89, { 'storage/node-2': 9, 'gateway/g': 1 })).toEqual([]);
  expect(check(90, { 'storage/node-2': 9, 'gateway/g': 1 })).toEqual([
    'cluster_secret_also has not been in use for 60 s ',
  ]);
  expect(check(500, { 'storage/node-2': 9, 'gateway/g': 1 })).toEqual([]);
});
