import { put, TestMachine } from '../machine.test-support.ts';

/** A machine with `keys` keys that expire at log time 2,000, and a session for commands. */
function withKeys(keys: number, raised: boolean): { machine: TestMachine; session: number } {
  const machine = new TestMachine();
  if (raised) machine.raise();
  const session = machine.register(1_000_000, { stamp: 1_000 });
  const commands = Array.from({ length: keys }, (_, n) => put(`k${n}`, '', { ttlMs: 1_000 }));
  machine.entry([{ session, batchNo: 1, doneBelow: 1, commands }]);
  return { machine, session };
}

const left = ({ machine }: TestMachine): number => machine.statistics.keys;

test('from level 3 on an entry removes 32 keys before its commands, and a clock entry 500', () => {
  const { machine, session } = withKeys(550, true);
  machine.entry([{ session, batchNo: 2, doneBelow: 1, commands: [] }], { stamp: 2_000 });
  expect(left(machine)).toBe(518);
  expect(machine.machine.hasBackgroundWork).toBe(true);
  machine.clock(2_000);
  expect(left(machine)).toBe(18);
  expect(machine.machine.hasBackgroundWork).toBe(true);
  machine.clock(2_000);
  expect(left(machine)).toBe(0);
  expect(machine.machine.hasBackgroundWork).toBe(false);
});

test('before level 3 every entry removes 1,000', () => {
  const { machine, session } = withKeys(1_100, false);
  machine.entry([{ session, batchNo: 2, doneBelow: 1, commands: [] }], { stamp: 2_000 });
  expect(left(machine)).toBe(100);
});

test('an expired key that awaits removal is invisible to reads and writes', () => {
  const { machine, session } = withKeys(600, true);
  machine.clock(2_000);
  const keys = Array.from({ length: 600 }, (_, n) => `k${n}`);
  expect(new Set(keys.map((key) => machine.text(key)))).toEqual(new Set(['not-found']));
  const commands = keys.map((key) => put(key, 'new'));
  const [batch] = machine.entry([{ session, batchNo: 2, doneBelow: 1, commands }]);
  const versions =
    batch?.kind === 'applied' && batch.outcomes.map((each) => 'version' in each && each.version);
  expect(new Set(versions || [])).toEqual(new Set([1]));
});
