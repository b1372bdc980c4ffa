import { minuteFigures } from './minute-figures.ts';

const atMs = 100 * 60_000;
const nodes = [
  {
    consensus: [{ atMs, commitP99Us: 900, syncP99Us: 300 }],
    storage: [{ atMs, reads: 5, writes: 40 }],
  },
  {
    consensus: [{ atMs, commitP99Us: undefined, syncP99Us: 700 }],
    storage: [{ atMs, reads: 7, writes: 38 }],
  },
  // This node is down, or runs a version without per-minute figures.
  { consensus: undefined, storage: undefined },
];

test('reads of the nodes add up, a write counts once, and latencies are those of the slowest', () => {
  const minutes = minuteFigures(nodes, atMs + 90_000);
  expect(minutes).toHaveLength(60);
  expect(minutes.slice(-2)).toEqual([
    { at: atMs - 60_000 },
    { at: atMs, reads: 12, writes: 40, commit_p99_us: 900, fsync_p99_us: 700 },
  ]);
});

test('a minute is left out until every node has had time to close it', () => {
  expect(minuteFigures(nodes, atMs + 61_000).at(-1)).toEqual({ at: atMs - 60_000 });
});
