import { APPLY_FEATURES } from '@kvstore/features/apply';
import { logIndex, logTimeMs, term } from '@kvstore/std';
import { FEATURE_LEVEL } from './feature-level.ts';
import { put, TestMachine } from './machine.test-support.ts';
import { MemoryStore } from './keys/memory-store.test-support.ts';
import { META_KEY } from './keys/ordered-keys.ts';
import { type AppliedEntry, StateMachine } from './state-machine.ts';

function entry(index: number, fields: Partial<AppliedEntry> = {}): AppliedEntry {
  return {
    index: logIndex(index),
    term: term(1),
    opening: false,
    stamp: undefined,
    batches: [],
    ...fields,
  };
}

describe('entries', () => {
  test('are applied in order, each once, without a gap (I13)', () => {
    const machine = new StateMachine(new MemoryStore(), APPLY_FEATURES);
    expect(() => machine.apply(entry(2))).toThrow('in order');
    machine.apply(entry(1));
    expect(() => machine.apply(entry(1))).toThrow('in order');
    expect(() => machine.apply(entry(3))).toThrow('in order');
    machine.apply(entry(2));
    expect(machine.appliedIndex).toBe(2);
  });

  test('never go down in term', () => {
    const machine = new StateMachine(new MemoryStore(), APPLY_FEATURES);
    machine.apply(entry(1, { term: term(3) }));
    expect(() => machine.apply(entry(2, { term: term(2) }))).toThrow('terms');
  });

  test('are known to be applied from the store alone (M26)', () => {
    const store = new MemoryStore();
    new StateMachine(store, APPLY_FEATURES).apply(entry(1, { stamp: logTimeMs(50) }));
    const restarted = new StateMachine(store, APPLY_FEATURES);
    expect(restarted.appliedIndex).toBe(1);
    expect(restarted.logTime).toBe(50);
    expect(() => restarted.apply(entry(1))).toThrow('in order');
  });

  test('that are empty write the positions and nothing else', () => {
    const store = new MemoryStore();
    new StateMachine(store, APPLY_FEATURES).apply(entry(1));
    expect(store.pairs().map(({ key }) => key)).toEqual([META_KEY]);
    expect(store.writes).toBe(1);
  });

  test('cost two writes per put, one per batch, one per session and one per entry', () => {
    const machine = new TestMachine();
    const session = machine.register();
    const commands = Array.from({ length: 64 }, (_, n) => put(`k${n}`, 'v'));
    const before = machine.store.writes;
    machine.entry([{ session, batchNo: 1, doneBelow: 1, commands }]);
    expect(machine.store.writes - before).toBe(64 * 2 + 1 + 1 + 1);
  });
});

describe('a broken command', () => {
  test('has an outcome like any other, and the rest of its batch is applied', () => {
    const machine = new TestMachine();
    const outcomes = machine.run([
      { kind: 'malformed', reason: 'truncated' },
      put('k', 'v'),
      put('', 'v'),
      put('k', 'w', { namespace: 'NO' }),
    ]);
    expect(outcomes[0]).toEqual({
      kind: 'rejected',
      code: 1,
      revision: 0,
      actualModRevision: 0,
      actualVersion: 0,
      detail: 'truncated',
    });
    expect(outcomes[1]).toMatchObject({ kind: 'put', revision: 1 });
    expect(outcomes[2]).toMatchObject({ kind: 'rejected', code: 1, revision: 1 });
    expect(outcomes[3]).toMatchObject({ kind: 'rejected', code: 1 });
    expect(machine.machine.revision).toBe(1);
  });

  test('may have any reason: a long text is truncated, and invalid characters are stored as U+FFFD', () => {
    const machine = new TestMachine();
    const [long, broken] = machine.run([
      { kind: 'malformed', reason: '€'.repeat(100_000) },
      { kind: 'malformed', reason: 'a\ud800' },
    ]);
    expect(long).toMatchObject({ detail: '€'.repeat(256) });
    expect(broken).toMatchObject({ detail: 'a\ufffd' });
  });
});

describe('the state', () => {
  test('of another feature level is refused', () => {
    const store = new MemoryStore();
    new StateMachine(store, APPLY_FEATURES).apply(entry(1));
    const meta = store.get(META_KEY)?.slice() as Uint8Array;
    meta[1] = FEATURE_LEVEL + 1;
    store.put(META_KEY, meta);
    expect(() => new StateMachine(store, APPLY_FEATURES)).toThrow('feature level');
  });

  test('depends on stamps alone, whatever the replica does meanwhile (M34)', () => {
    const run = (restartAt: number): string[] => {
      const machine = new TestMachine();
      machine.run([put('k', 'a', { ttlMs: 10 })], { stamp: 1000 });
      if (restartAt === 1) machine.restart();
      machine.clock(1009);
      if (restartAt === 2) machine.restart();
      machine.clock(1011);
      return machine.store.dump();
    };
    expect(run(1)).toEqual(run(0));
    expect(run(2)).toEqual(run(0));
  });
});
