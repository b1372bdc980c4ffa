import { nodeId } from '@kvstore/std';
import { ClockSkewMonitor } from './clock-skew.ts';

const HOUR = 3_600_000;
const [one, two, three] = ['node-1', 'node-2', 'node-3'].map(nodeId) as [
  ReturnType<typeof nodeId>,
  ReturnType<typeof nodeId>,
  ReturnType<typeof nodeId>,
];

/** A leader that checks the members' reported clocks once a second. */
class Looks {
  readonly reported: string[] = [];
  readonly clocks = new ClockSkewMonitor((node, aheadMs) =>
    this.reported.push(`${node} ${aheadMs}`),
  );
  nowMs = 0;

  check(seconds: number, twoAheadMs: number, threeAheadMs = 0): void {
    const aheads = new Map([
      [one, 0],
      [two, twoAheadMs],
      [three, threeAheadMs],
    ]);
    for (let i = 0; i < seconds; i++) this.clocks.check(aheads, (this.nowMs += 1_000));
  }
}

test('each member whose clock is off is reported once, ahead or behind', () => {
  const looks = new Looks();
  looks.check(3_600, HOUR, -HOUR);
  expect(looks.reported).toEqual([`node-2 ${HOUR}`, `node-3 ${-HOUR}`]);
});

test('machines that wake up one after the other are not reported, nor is a skew below a minute', () => {
  const looks = new Looks();
  for (let i = 0; i < 100; i++) {
    looks.check(9, -HOUR);
    looks.check(9, 59_000);
  }
  expect(looks.reported).toEqual([]);
});

test('a clock that keeps going wrong again is reported at most every ten minutes', () => {
  const looks = new Looks();
  for (let i = 0; i < 60; i++) {
    looks.check(30, HOUR);
    looks.check(30, 0);
  }
  expect(looks.reported).toHaveLength(6);
});

test('the next leadership reports the skew again', () => {
  const looks = new Looks();
  looks.check(20, HOUR);
  looks.clocks.reset();
  looks.check(20, HOUR);
  expect(looks.reported).toHaveLength(2);
});
