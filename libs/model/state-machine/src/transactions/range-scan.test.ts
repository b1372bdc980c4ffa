import { decodeUtf8, encodeUtf8, logTimeMs, revision, type Revision } from '@kvstore/std';
import { forSeeds } from '@kvstore/testing';
import type { Command } from '../commands/command.ts';
import { del, put, TestMachine, write } from '../machine.test-support.ts';
import { RejectCode, type TransactionOutcome } from '../outcomes/outcome.ts';
import { countKey, emptySummary, type RangeCondition } from './range-condition.ts';
import type { RangeScan } from './range-scan.ts';

const KEYS = ['a', 'b', 'b\0', 'c', 'd', 'e'];
const START_MS = 5_000_000;

let machine: TestMachine;
function start(): void {
  machine = new TestMachine();
  machine.raise();
}
beforeEach(start);

function check(ranges: readonly RangeCondition[], scan?: RangeScan, idempotencyKey?: string) {
  const operations = { compares: [], success: [], failure: [] };
  return machine.run([
    { kind: 'transaction', ...write, idempotencyKey, ...operations, ranges, scan },
  ])[0];
}

function rangeOf(key: string, end: string, count = 0): RangeCondition {
  return { key: encodeUtf8(key), end: encodeUtf8(end), revision: machine.machine.revision, count };
}

/** Scans like a gateway, for ranges of `KEYS`. */
function scanOf(ranges: readonly RangeCondition[], nowMs: number): RangeScan {
  const summaries = ranges.map((range) => {
    const [from, to] = [decodeUtf8(range.key), decodeUtf8(range.end) || 'z'];
    const summary = emptySummary();
    for (const record of KEYS.filter((key) => key >= from && key < to).map((key) =>
      machine.get(key),
    ))
      if (typeof record !== 'string') countKey(summary, range, record.modRevision);
    return summary;
  });
  return { at: { revision: machine.machine.revision, logTime: logTimeMs(nowMs) }, summaries };
}

test('a scan decides as a walk does, whatever has changed or expired since', () =>
  forSeeds(150, (dice) => {
    start();
    let nowMs = START_MS;
    const anyKey = () => KEYS[dice.below(KEYS.length)] as string;
    const change = (count: number): void => {
      const commands = Array.from({ length: count }, (): Command => {
        if (dice.below(3) === 0) return del(anyKey());
        const namespace = dice.below(5) === 0 ? 'other' : 'default';
        return put(anyKey(), 'v', { namespace, ttlMs: dice.below(3) === 0 ? 15 : undefined });
      });
      machine.run(commands, { stamp: (nowMs += 10) });
    };
    // These expire first, so that other keys expire without being removed.
    const backlog = Array.from({ length: 400 }, (_, n) =>
      put(`x${n}`, '', { namespace: 'other', ttlMs: 1 }),
    );
    if (dice.below(2) === 0) machine.run(backlog, { stamp: nowMs });
    change(8);
    const listed = [rangeOf('', ''), rangeOf(anyKey(), anyKey()), rangeOf(anyKey(), '')];
    const { summaries } = scanOf(listed, nowMs);
    const ranges = listed.map((range, n) => ({ ...range, count: summaries[n]?.count ?? 0 }));
    change(dice.below(3));
    const scan = scanOf(ranges, nowMs);
    change(dice.below(4));
    const [scanned, walked] = [scan, undefined].map((each) =>
      (check(ranges, each) as TransactionOutcome).failed.map(({ place, version, modRevision }) => ({
        place,
        version,
        isNewer: modRevision > (ranges[place] as RangeCondition).revision,
      })),
    );
    expect(scanned).toEqual(walked);
  }));

function putMany(count: number): void {
  for (let first = 0; first < count; first += 500)
    machine.run(
      Array.from({ length: 500 }, (_, n) => put(`k${first + n}`, '')),
      { stamp: START_MS },
    );
}

const scanWith = (count: number, at: Revision): RangeScan => ({
  at: { revision: at, logTime: logTimeMs(START_MS) },
  summaries: [{ ...emptySummary(), count }],
});

test('the work of apply does not grow with the keys of the range', () => {
  putMany(2_000);
  const outcome = check([rangeOf('', '', 2_000)], scanWith(2_000, machine.machine.revision));
  expect(outcome).toMatchObject({ succeeded: true });
  expect(machine.machine.lastEntryWork).toBeLessThan(1_000);
});

test('a scan that is too far behind is refused, and a retry with a new one succeeds', () => {
  putMany(7_000);
  const ranges = [rangeOf('', '', 7_000)];
  const refusal = check(ranges, scanWith(0, revision(0)), 'once');
  expect(refusal).toMatchObject({ code: RejectCode.scanOutdated });
  const retry = check(ranges, scanWith(7_000, machine.machine.revision), 'once');
  expect(retry).toMatchObject({ succeeded: true });
});
