import { type Answer, type Call, type Claim, History, type Step } from '../history.ts';
import { writes } from '../people.ts';
import { ChangeLog } from './change-log.ts';
import type { Change } from './change.ts';
import { removalViolations } from './counted-effects.ts';
import { violationsOf } from './rules.ts';
import { watchViolations } from './watches.ts';

const KEY = 'shared/a';
const BASE = 10;
const INITIAL = {
  key: KEY,
  value: '0',
  version: 1,
  modRevision: BASE,
  createRevision: BASE,
  lease: undefined,
  writtenAtMs: 1_000,
  expiresAtMs: undefined,
};
const ADD: Step = { kind: 'add', key: KEY, by: 1 };
const DELETE: Step = { kind: 'delete', key: KEY };
const GET: Step = { kind: 'get', key: KEY };
const DONE: Answer = { changed: true };

/** The change that the nth addition makes. */
function added(n: number): Change {
  const entry = { ...INITIAL, value: String(n), version: n + 1, modRevision: BASE + n };
  return { revision: BASE + n, type: 'put', key: KEY, entry };
}

function removed(type: Change['type'], revision = BASE + 1): Change {
  return { revision, type, key: KEY, entry: undefined };
}

function saw(value: string, more: Partial<Answer> = {}): Answer {
  return { changed: false, steps: [{ after: { value } }], ...more };
}

/** A history whose calls follow each other, all of them during a fault. */
class Script extends History {
  override readonly faults = { from: 0, to: Infinity };

  add(step: Step, answer: Claim['answer'], fields: Partial<Call> = {}): this {
    const time = 10 * (this.calls.length + 1);
    const code =
      typeof answer === 'object'
        ? 'OK'
        : { unknown: 'COMMIT_UNKNOWN', refused: 'NO_LEADER' }[answer];
    const call: Call = {
      caller: 'test',
      person: 'bob',
      name: step.kind,
      request: '',
      needs: [writes(KEY)],
      answerCodes: [],
      call: time,
      return: time + 5,
      code,
      detail: '',
      ...fields,
    };
    this.calls.push(call);
    this.claims.push({ call, keys: [step.key], plan: () => ({ success: [step] }), answer });
    return this;
  }

  /** Adds increments of the client that wait at the same time, each with the sum that it was told. */
  burst(...increments: readonly (readonly [by: number, sum: number])[]): this {
    for (const [i, [by, sum]] of increments.entries()) {
      this.add({ kind: 'add', key: KEY, by }, saw(String(sum), DONE), { call: i, return: 100 });
      this.claims.push({ ...this.claims.pop()!, mergedAmount: by, mayBeBatched: true });
    }
    return this;
  }

  /** Adds the append of a sample, always for the same time. */
  append(value: number, isCreation: boolean): this {
    const call = this.add(GET, 'refused', { code: 'OK' }).calls.at(-1)!;
    this.appends.push({ call, series: KEY, timeMs: 0, value, isCreation });
    return this;
  }

  readSeries(...values: readonly number[]): this {
    const call = this.add(GET, 'refused', { code: 'OK' }).calls.at(-1)!;
    const samples = values.map((value) => ({ timeMs: 0, value }));
    this.seriesReads.push({ call, series: KEY, samples });
    return this;
  }

  /** Adds a watch that has delivered these changes. */
  watch(...changes: readonly Change[]): this {
    const query = { prefix: KEY, color: undefined, previous: false, fromRevision: BASE };
    const messages = changes.map(({ revision, type, key, entry }) => ({
      time: 100,
      revision,
      isSnapshot: false,
      events: [{ type, key, entry: entry!, previous: undefined }],
    }));
    this.watches.push({ caller: 'test', person: 'bob', query, messages });
    return this;
  }

  suspend(from: number, to: number): this {
    this.suspensions.push({ possible: { from, to }, certain: { from, to } });
    return this;
  }

  check(...changes: readonly Change[]): string[] {
    const log = new ChangeLog(BASE, [INITIAL], changes);
    const violations = violationsOf(this, log, { login: 'jwt', limits: 'none', memory: 'ample' });
    return violations.map(({ reason }) => reason.split(':')[0]!);
  }
}

test('a success takes effect exactly once', () => {
  const script = new Script().add(ADD, DONE);
  expect(script.check()).toEqual(['a success has no effect']);
  expect(script.check(added(1))).toEqual([]);
  expect(script.check(added(1), added(2))).toEqual(['a call took effect twice']);
});

test('an unknown outcome takes effect at most once, also after later calls', () => {
  const script = new Script().add(ADD, 'unknown').add(GET, saw('0'));
  expect(script.check()).toEqual([]);
  expect(script.check(added(1))).toEqual([]);
  expect(script.check(added(1), added(2))).toEqual(['a call took effect twice']);
});

test('a definite error changes nothing', () => {
  expect(new Script().add(ADD, 'refused').check(added(1))).toEqual([
    'a call that failed made a change',
  ]);
});

test('a change that two calls explain goes to the one that has succeeded', () => {
  expect(new Script().add(DELETE, 'unknown').add(DELETE, DONE).check(removed('delete'))).toEqual(
    [],
  );
});

test('only a weak read may miss an acknowledged write', () => {
  const check = (more: Partial<Answer>) =>
    new Script().add(ADD, DONE).add(GET, saw('0', more)).check(added(1));
  expect(check({})).toEqual(['an answer is wrong']);
  expect(check({ revision: BASE })).toEqual(['revision-order']);
  expect(check({ weakFrom: BASE })).toEqual([]);
  expect(check({ revision: BASE, weakFrom: BASE + 1 })).toEqual(['an answer is wrong']);
});

test('a weak read may show a state from before the run only if its level permits that', () => {
  const check = (more: Partial<Answer>) => new Script().add(GET, saw('old', more)).check();
  expect(check({ weakFrom: 0, revision: BASE - 1 })).toEqual([]);
  expect(check({ weakFrom: 0, revision: BASE })).toEqual(['an answer is wrong']);
  expect(check({ weakFrom: BASE, revision: BASE - 1 })).toEqual(['an answer is wrong']);
  expect(check({ weakFrom: BASE })).toEqual(['an answer is wrong']);
});

test('a read cannot see a write that was called after it', () => {
  const script = new Script().add(GET, saw('1')).add(ADD, { ...DONE, revision: BASE + 1 });
  expect(script.check(added(1))).toEqual(['revision-order']);
});

test('a key expires only after its time to live', () => {
  expect(new Script().check(removed('expire'))).toEqual(['a key expired without a time to live']);
  const put = { ...added(1), entry: { ...added(1).entry!, expiresAtMs: 2_000 } };
  const goneAt = (time: number) =>
    new Script()
      .add({ kind: 'put', key: KEY, value: '1', expiry: { ttlSeconds: 1 } }, DONE)
      .add(GET, { changed: false, steps: [{ existed: false }] }, { return: time })
      .check(put, removed('expire', BASE + 2));
  expect(goneAt(500)).toEqual(['a key expired early']);
  expect(goneAt(1_500)).toEqual([]);
});

describe('a key that has expired and is not removed yet', () => {
  const OTHER = 'shared/b';
  const GONE = saw('1', { steps: [{ existed: false }] });
  const expiring = { ...added(1), entry: { ...added(1).entry!, expiresAtMs: 2_000 } };
  /** The key expires at 2,000. Then another one is written at `writtenAtMs`, before the removal. */
  const check = (writtenAtMs: number, ...answers: readonly Answer[]) => {
    const revision = BASE + 2;
    const entry = { ...INITIAL, key: OTHER, modRevision: revision, createRevision: revision };
    const script = new Script().add(
      { kind: 'put', key: KEY, value: '1', expiry: { ttlSeconds: 1 } },
      DONE,
    );
    for (const [i, answer] of answers.entries())
      script.add(
        GET,
        { revision: BASE + 1, ...answer },
        { call: 2_000 + 2 * i, return: 2_001 + 2 * i },
      );
    return script
      .add({ kind: 'put', key: OTHER, value: '0' }, DONE, { call: 0, return: 3_000 })
      .check(
        expiring,
        { revision, type: 'put', key: OTHER, entry: { ...entry, writtenAtMs } },
        removed('expire', BASE + 3),
      );
  };

  test('may be hidden only if the log time may have passed its time', () => {
    expect(check(2_000, GONE)).toEqual([]);
    expect(check(1_999, GONE)).toEqual(['an answer is wrong']);
  });

  test('must be hidden once a write or an earlier read has shown that time', () => {
    expect(check(2_000, saw('1'), GONE)).toEqual([]);
    expect(check(2_000, GONE, saw('1'))).toEqual(['an answer is wrong']);
    expect(check(2_000, saw('1', { revision: BASE + 2 }))).toEqual(['an answer is wrong']);
  });

  test('may be missing from a listed view, but not from the snapshot of a protocol', () => {
    const entry = { ...INITIAL, key: OTHER, writtenAtMs: 0 };
    const flaws = (isListed: boolean, writtenAtMs: number) => {
      const later: Change = {
        revision: BASE + 2,
        type: 'put',
        key: OTHER,
        entry: { ...entry, writtenAtMs },
      };
      const query = { prefix: KEY, color: undefined, previous: false, fromRevision: undefined };
      const messages = [{ time: 0, revision: BASE + 1, isSnapshot: true, events: [] }];
      const log = new ChangeLog(BASE, [INITIAL], [expiring, later]);
      return watchViolations(log, [{ caller: 'test', person: 'bob', query, messages, isListed }])
        .length;
    };
    expect([flaws(true, 2_000), flaws(true, 1_999), flaws(false, 2_000)]).toEqual([0, 1, 1]);
  });

  test('is shown by a read of a given revision', () => {
    const past = { revision: BASE + 2, weakFrom: BASE + 2, ignoresExpiry: true };
    expect(check(2_000, saw('1', past))).toEqual([]);
    expect(check(2_000, { ...GONE, ...past })).toEqual(['an answer is wrong']);
  });
});

test('merged increments make one change, and each returns its own sum', () => {
  const change = { ...added(1), entry: { ...added(1).entry!, value: '30' } };
  expect(new Script().burst([10, 10], [20, 30]).check(change)).toEqual([]);
  expect(new Script().burst([10, 30], [20, 30]).check(change)).toEqual(['an answer is wrong']);
});

test('only a later append of a writer replaces a sample', () => {
  const check = (isCreation: boolean, ...values: number[]) =>
    new Script()
      .append(100, false)
      .append(1, isCreation)
      .readSeries(...values)
      .check();
  expect(check(false, 1)).toEqual([]);
  expect(check(false, 100)).toEqual(['a replaced sample is read', 'a sample is lost']);
  expect(check(true, 1)).toEqual([
    'a sample is lost',
    'a caller with only create has changed a sample',
  ]);
  expect(check(false, 1, 2)).toEqual(['a series has a sample that nobody appended']);
});

test('without a fault, a handler runs as often as its job says', () => {
  const script = new Script().add(GET, saw('0'));
  script.handlers.push({ id: 'job', expectedRuns: 1, calls: script.calls });
  script.countRun('job');
  expect(script.check()).toEqual([]);
  script.countRun('job');
  expect(script.check()).toEqual(['a handler ran too often or too seldom']);
});

test('a removed job is neither claimed again nor completed', () => {
  const removals = [{ effect: 'job', claims: 1, calls: [] }];
  const check = (runs: number, counts: [string, number][]) =>
    removalViolations({ removals, runs: new Map([['job', runs]]) }, new Map(counts)).map(
      ({ reason }) => reason,
    );
  expect(check(1, [])).toEqual([]);
  expect(check(2, [])).toEqual(['a removed job was claimed: job']);
  expect(check(1, [['job', 1]])).toEqual(['a removed job was completed: job']);
});

test('a call is judged by the rights that held while it ran', () => {
  const denied = () => new Script().add(ADD, 'refused', { code: 'PERMISSION_DENIED' });
  expect(denied().check()).toEqual(['an allowed call was refused']);
  expect(denied().suspend(12, 20).check()).toEqual([]);
  const served = () => new Script().add(GET, saw('0'));
  expect(served().suspend(0, 20).check()).toEqual(['a forbidden call was answered']);
  expect(served().suspend(12, 20).check()).toEqual([]);
});

test('a forbidden write explains no change, even if its outcome is unknown', () => {
  const script = new Script().add(DELETE, 'unknown', { person: 'eve' });
  expect(script.check(removed('delete'))).toEqual(['a call that failed made a change']);
  expect(script.add(DELETE, 'unknown').check(removed('delete'))).toEqual([]);
});

test('a watch delivers nothing that was written after its rights were taken', () => {
  const script = new Script().suspend(0, 200).add(ADD, DONE, { person: 'ann' }).watch(added(1));
  expect(script.check(added(1))).toEqual(['a watch delivered a forbidden key']);
});

test('a watch skips and repeats no change', () => {
  const check = (...delivered: number[]) =>
    new Script()
      .add(ADD, DONE)
      .add(ADD, DONE)
      .watch(...delivered.map(added))
      .check(added(1), added(2));
  expect(check(1, 2)).toEqual([]);
  expect(check(2)).toEqual(['a watch differs from the store']);
  expect(check(1, 1, 2)).toEqual(['a watch differs from the store']);
});

test('a fault excuses only transient errors, and only while it lasts', () => {
  const script = new Script()
    .add(GET, 'refused', { code: 'REVISION_COMPACTED' })
    .add(GET, 'refused')
    .add(ADD, 'refused');
  script.faults.to = 27;
  expect(script.check()).toEqual([
    'get failed unexpectedly with REVISION_COMPACTED',
    'add failed unexpectedly with NO_LEADER',
  ]);
});
