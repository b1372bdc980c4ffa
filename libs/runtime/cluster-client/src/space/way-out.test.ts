import { SpaceLevel } from '@kvstore/contract';
import type { NodeStatus } from '../kv-cluster.ts';
import { fullStoreMessage } from './way-out.ts';

const MB = 1024 ** 2;
const { low, critical } = SpaceLevel;

/** The message about a disk of 200 MB, with 10 MB of log. Sizes are in MB. */
function messageAt(
  admission: SpaceLevel,
  keys: number,
  history: number,
  others: number,
  rows = 0,
): string {
  const consensus = { role: 'leader', term: 1, logBytes: 10 * MB, space: { admission } };
  const shortDisk = {
    sizeBytes: 200 * MB,
    usedBytes: (10 + keys + history + rows + others) * MB,
    freeBytesMin: 65 * MB,
    historyBytesMin: 6 * MB,
  };
  const segmentBytes = (keys + history + rows) * MB;
  const storage = { bytes: keys * MB, historyBytes: history * MB, segmentBytes, shortDisk };
  const message = fullStoreMessage([{ node: 'node-1', consensus, storage } as NodeStatus]);
  return `${message?.cause} ${message?.remedy}`;
}

test.each([low, critical])('names other files that leave no room, and no command (%i)', (level) => {
  const message = messageAt(level, 20, 0, 160);
  expect(message).toMatch(/Other files take about 160 MB of the 200 MB disk.*remove other files/);
  expect(message).not.toMatch(/kvstore |until history/);
});

test('counts the rows of indexes, which are neither keys nor history', () => {
  expect(messageAt(low, 3, 1, 0, 90)).toContain('Another 90 MB holds the rows of indexes');
  expect(messageAt(low, 90, 1, 0, 3)).not.toContain('rows of indexes');
});

test('offers both ways if either frees enough', () => {
  expect(messageAt(low, 70, 0, 80)).toMatch(/Other files.*del --prefix.*Or remove other files/);
  expect(messageAt(low, 140, 0, 10)).not.toMatch(/other files/i);
});

test('while deletes are refused, compaction comes first, and only if there is history', () => {
  expect(messageAt(critical, 100, 80, 0)).toMatch(/kvstore compact.*Then.*del --prefix/);
  expect(messageAt(critical, 188, 0, 0)).toMatch(/deletes too\. [^`]*itself: enlarge the disk/);
});
