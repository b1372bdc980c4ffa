import { logIndex } from '@kvstore/std';
import { BackupNeeds } from './backup-needs.ts';

const HOUR = 3_600_000;

test('the service that is furthest behind counts, until it was silent for an hour', () => {
  const needs = new BackupNeeds();
  expect(needs.lowest(0)).toBeUndefined();
  needs.hear('a', logIndex(5), 0);
  needs.hear('b', logIndex(9), 1);
  expect(needs.lowest(HOUR)).toBe(5);
  expect(needs.lowest(HOUR + 1)).toBe(9);
  expect(needs.lowest(HOUR + 2)).toBeUndefined();
});

test('the latest report of a service counts, even if the service starts over', () => {
  const needs = new BackupNeeds();
  needs.hear('a', logIndex(50), 0);
  needs.hear('a', logIndex(20), 1);
  expect(needs.lowest(2)).toBe(20);
});

test('with too many services, those that reported most recently are kept', () => {
  const needs = new BackupNeeds();
  needs.hear('a', logIndex(1), 0);
  for (let i = 0; i < 15; i++) needs.hear(`b${i}`, logIndex(10 + i), 1);
  expect(needs.lowest(1)).toBe(1);
  needs.hear('c', logIndex(99), 1);
  expect(needs.lowest(1)).toBe(10);
});

test('after a restart everything is needed, for an hour or until a service reports', () => {
  const needs = new BackupNeeds();
  needs.holdEverything(0);
  expect(needs.lowest(HOUR)).toBe('everything');
  expect(needs.lowest(HOUR + 1)).toBeUndefined();
  needs.holdEverything(2 * HOUR);
  needs.hear('a', logIndex(5), 2 * HOUR);
  expect(needs.lowest(2 * HOUR)).toBe(5);
});

test('a service that does not know its position needs the last known one, or everything', () => {
  const needs = new BackupNeeds();
  needs.hear('a', logIndex(0), 0);
  expect(needs.lowest(0)).toBe('everything');
  needs.hear('a', logIndex(0), HOUR);
  expect(needs.lowest(2 * HOUR)).toBe('everything');
  needs.hear('a', logIndex(5), 2 * HOUR);
  needs.hear('a', logIndex(0), 3 * HOUR);
  expect(needs.lowest(4 * HOUR)).toBe(5);
  expect(needs.lowest(4 * HOUR + 1)).toBeUndefined();
});

test('a silent service is absent until it reports or is released', () => {
  const needs = new BackupNeeds();
  expect(needs.isAbsent(0)).toBe(false);
  needs.hear('a', logIndex(5), 0);
  expect(needs.isAbsent(HOUR)).toBe(false);
  expect(needs.isAbsent(100 * HOUR)).toBe(true);
  needs.hear('a', logIndex(6), 100 * HOUR);
  expect(needs.isAbsent(100 * HOUR)).toBe(false);
  needs.release();
  expect(needs.isAbsent(200 * HOUR)).toBe(false);
});
