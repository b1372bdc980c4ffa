/** While the state has an older feature level, apply must behave like builds of that level. */
import type { Command } from './commands/command.ts';
import { FEATURE_LEVEL } from './feature-level.ts';
import { applied, put, TestMachine } from './machine.test-support.ts';
import { RejectCode } from './outcomes/outcome.ts';

const raise = (sessions: readonly number[] | 'any', level = 2): Command => {
  return { kind: 'raise-level', level, sessions };
};
const register = (knows?: number): Command => {
  return { kind: 'register-session', ttlMs: 1000, ...(knows !== undefined && { knows }) };
};

function inSession(machine: TestMachine, session: number, ...commands: readonly Command[]) {
  return applied(machine.entry([{ session, batchNo: 1, doneBelow: 1, commands }]));
}

test('only commands of a later level are refused', () => {
  const machine = new TestMachine();
  expect(machine.run([put('a', '1', { ttlMs: 'keep' }), put('a', '1')])).toMatchObject([
    { kind: 'rejected', code: 6, revision: 0 },
    { kind: 'put', revision: 1 },
  ]);
  machine.raise();
  expect(machine.run([put('a', '1', { ttlMs: 'keep' })])).toMatchObject([{ kind: 'put' }]);
});

test('the level rises only when every live session is known to support it', () => {
  const machine = new TestMachine();
  const [old, known] = [machine.register(1000, { stamp: 1000 }), machine.register(5000)];
  expect(inSession(machine, known, raise([known]))).toMatchObject([
    { kind: 'rejected', code: 6, detail: expect.stringContaining(String(old)) },
  ]);
  expect(machine.machine.featureLevel).toBe(1);
  machine.clock(2001);
  const next = machine.register(5000);
  expect(inSession(machine, next, raise([known, next]))).toEqual([
    { kind: 'level-raised', level: 2 },
  ]);
  machine.restart();
  expect(machine.machine.featureLevel).toBe(2);
});

test('a session of the same entry counts', () => {
  const machine = new TestMachine();
  const known = machine.register();
  const outcomes = machine.entry([
    { session: 0, batchNo: 9, doneBelow: 0, commands: [register()] },
    { session: known, batchNo: 1, doneBelow: 1, commands: [raise([known])] },
  ]);
  expect(outcomes[1]).toMatchObject({ outcomes: [{ kind: 'rejected', code: 6 }] });
});

test('the level never falls, and unknown levels are refused', () => {
  const machine = new TestMachine();
  machine.raise();
  expect(machine.run([raise('any', 1), raise('any', FEATURE_LEVEL + 1)])).toMatchObject([
    { kind: 'level-raised', level: FEATURE_LEVEL },
    { kind: 'rejected', code: 1 },
  ]);
});

test('a gateway that does not support the current level gets no session', () => {
  const machine = new TestMachine();
  machine.raise();
  const commands = [register(), register(FEATURE_LEVEL)];
  expect(
    applied(machine.entry([{ session: 0, batchNo: 1, doneBelow: 0, commands }])),
  ).toMatchObject([
    { kind: 'rejected', code: RejectCode.featureLevel, detail: expect.stringContaining('upgrade') },
    { kind: 'session-registered' },
  ]);
});
