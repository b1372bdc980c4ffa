import { logIndex } from '@kvstore/std';
import { BackupNeeds } from './backup-needs.ts';

const HOUR = 3_600_000;

test('the service that is furthest behind counts, until it was silent for an hour', () => {
  const needs = new BackupNeeds();
  expect(needs.lowestNeededIndex(0)).toBeUndefined();
  needs.recordReport('a', logIndex(5), 0);
  needs.recordReport('b', logIndex(9), 1);
  expect(needs.lowestNeededIndex(HOUR)).toBe(5);
  expect(needs.lowestNeededIndex(HOUR + 1)).toBe(9);
  expect(needs.lowestNeededIndex(HOUR + 2)).toBeUndefined();
});

test('the latest report of a service counts, even if the service starts over', () => {
  const needs = new BackupNeeds();
  needs.recordReport('a', logIndex(50), 0);
  needs.recordReport('a', logIndex(20), 1);
  expect(needs.lowestNeededIndex(2)).toBe(20);
});

test('with too many services, those that reported most recently are kept', () => {
  const needs = new BackupNeeds();
  needs.recordReport('a', logIndex(1), 0);
  for (let i = 0; i < 15; i++) needs.recordReport(`b${i}`, logIndex(10 + i), 1);
  expect(needs.lowestNeededIndex(1)).toBe(1);
  needs.recordReport('c', logIndex(99), 1);
  expect(needs.lowestNeededIndex(1)).toBe(10);
});

test('after a restart everything is needed, for an hour or until a service reports', () => {
  const needs = new BackupNeeds();
  needs.holdEverything(0);
  expect(needs.lowestNeededIndex(HOUR)).toBe('everything');
  expect(needs.lowestNeededIndex(HOUR + 1)).toBeUndefined();
  needs.holdEverything(2 * HOUR);
  needs.recordReport('a', logIndex(5), 2 * HOUR);
  expect(needs.lowestNeededIndex(2 * HOUR)).toBe(5);
});

test('a service that does not know its position needs the last known one, or everything', () => {
  const needs = new BackupNeeds();
  needs.recordReport('a', undefined, 0);
  expect(needs.lowestNeededIndex(0)).toBe('everything');
  needs.recordReport('a', undefined, HOUR);
  expect(needs.lowestNeededIndex(2 * HOUR)).toBe('everything');
  needs.recordReport('a', logIndex(5), 2 * HOUR);
  needs.recordReport('a', undefined, 3 * HOUR);
  expect(needs.lowestNeededIndex(4 * HOUR)).toBe(5);
  expect(needs.lowestNeededIndex(4 * HOUR + 1)).toBeUndefined();
});

test('a silent service is absent until it reports or is released', () => {
  const needs = new BackupNeeds();
  expect(needs.isServiceAbsent(0)).toBe(false);
  needs.recordReport('a', logIndex(5), 0);
  expect(needs.isServiceAbsent(HOUR)).toBe(false);
  expect(needs.isServiceAbsent(100 * HOUR)).toBe(true);
  needs.recordReport('a', logIndex(6), 100 * HOUR);
  expect(needs.isServiceAbsent(100 * HOUR)).toBe(false);
  needs.release();
  expect(needs.isServiceAbsent(200 * HOUR)).toBe(false);
});
