import { LOG_START, logIndex } from '@kvstore/std';
import { makeBody, makeEntries } from '@kvstore/testing';
import { EntryIndex } from './entry-index.ts';
import { firstSegmentToKeep } from './log-segment.ts';
import type { LogSegment } from './log-segment.ts';

const entries = makeEntries(
  undefined,
  1,
  Array.from({ length: 10 }, (_, i) => makeBody(4, i)),
);
const replacement = makeEntries(entries[3], 2, [makeBody(4, 99), makeBody(4, 98)]);

function segmentAfter(previous: LogSegment['previous']): LogSegment {
  const firstSequence = previous.index + 1;
  const path = `${firstSequence}`;
  return { path, firstSequence, previous, fingerprint: 0, bytes: 1000, lowestIndex: Infinity };
}

let first: LogSegment;
let second: LogSegment;
let index: EntryIndex;

beforeEach(() => {
  first = segmentAfter(LOG_START);
  second = segmentAfter(entries[7] as (typeof entries)[0]);
  index = new EntryIndex(300);
  for (const [i, entry] of entries.entries()) {
    if (i < 8) index.add(entry, first, 4096 + i * 100, 100);
    else index.add(entry, second, 4096 + (i - 8) * 100, 100);
  }
});

test('the index records a position for every segment, and at regular byte intervals', () => {
  expect(index.locate(logIndex(1))).toEqual({
    start: { index: 1, segment: first, offset: 4096 },
    endIndex: 4,
    bytesMax: 300,
  });
  expect(index.locate(logIndex(5)).start).toEqual({ index: 4, segment: first, offset: 4396 });
  expect(index.locate(logIndex(8))).toEqual({
    start: { index: 7, segment: first, offset: 4696 },
    endIndex: 9,
    bytesMax: Infinity,
  });
  expect(index.locate(logIndex(10))).toEqual({
    start: { index: 9, segment: second, offset: 4096 },
    endIndex: 11,
    bytesMax: Infinity,
  });
});

test('an entry at or below the last index truncates the log there and records a new position', () => {
  index.add(replacement[0] as (typeof entries)[0], second, 4296, 100);
  index.add(replacement[1] as (typeof entries)[0], second, 4396, 100);
  expect(index.last.index).toBe(6);
  expect(index.removalCount).toBe(1);
  expect(index.spans).toEqual([
    { term: 1, firstIndex: 1 },
    { term: 2, firstIndex: 5 },
  ]);
  expect(index.locate(logIndex(4))).toEqual({
    start: { index: 4, segment: first, offset: 4396 },
    endIndex: 5,
    bytesMax: Infinity,
  });
  expect(index.locate(logIndex(6)).start).toEqual({ index: 5, segment: second, offset: 4296 });
  expect(() => index.locate(logIndex(7))).toThrow('the entry to locate must be in the log');
});

test('a gap and a term that goes back are bugs', () => {
  const empty = new EntryIndex(300);
  expect(() => empty.add(entries[1] as (typeof entries)[0], first, 4096, 100)).toThrow('gap');
  for (const entry of [...entries.slice(0, 4), ...replacement]) empty.add(entry, first, 4096, 100);
  const older = makeEntries(replacement[1], 1, [makeBody(1, 1)])[0] as (typeof entries)[0];
  expect(() => empty.add(older, first, 4096, 100)).toThrow('term');
});

test('after a cut nothing at or below the base is found, and all above it is', () => {
  const { previous } = second;
  index.cut(previous, second);
  expect(index.removalCount).toBe(1);
  expect(index.base).toEqual(previous);
  expect(() => index.locate(logIndex(8))).toThrow('the entry to locate must be in the log');
  expect(index.locate(logIndex(10)).start).toEqual({ index: 9, segment: second, offset: 4096 });
  expect(index.spans).toEqual([{ term: 1, firstIndex: 9 }]);
  expect(() => index.cut(previous, second)).toThrow('above the old base');
});

test('a log is cut only before a segment that overwrites no earlier entries', () => {
  const cut = (limit: number, keptBytes: number) =>
    firstSegmentToKeep([first, second], 500, limit, keptBytes);
  expect(cut(8, 0)).toBe(second);
  expect(cut(7, 0)).toBeUndefined();
  expect(cut(10, 500)).toBe(second);
  expect(cut(10, 501)).toBeUndefined();
  // Entries that must stay are now on both sides of the boundary.
  index.add(replacement[0] as (typeof entries)[0], second, 4296, 100);
  expect(cut(10, 0)).toBeUndefined();
});
