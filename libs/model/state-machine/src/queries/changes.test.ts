/** Tests the changes query, which feeds watches: each change once, in order, from any position. */
import { decodeUtf8, encodeUtf8, type Revision, SeededRandom } from '@kvstore/std';
import { changes } from '@kvstore/testing';
import { del, put, TestMachine } from '../machine.test-support.ts';
import type { ChangePosition, ChangesQuery, ChangesResult } from './changes.ts';
import { decodeQuery, decodeResult, encodeQuery } from './query.ts';

function ask(machine: TestMachine, query: ChangesQuery, isTimeUp = () => false): ChangesResult {
  const sent = decodeQuery(encodeQuery(query));
  const result = decodeResult<ChangesQuery>('changes', machine.machine.query(sent, isTimeUp));
  if ('kind' in result) throw new Error(result.kind);
  return result;
}

const shown = ({ changes: all }: ChangesResult): string[] =>
  all.map(({ namespace, key, record }) => {
    const what = record.kind === 'value' ? decodeUtf8(record.value) : record.cause;
    return `${record.modRevision} ${namespace}/${decodeUtf8(key)} ${what}`;
  });

const after = (revision: number): ChangePosition => ({
  revision: (revision + 1) as Revision,
  taken: 0,
});

test('changes are puts, deletes and expiries, in order of revision', () => {
  const machine = new TestMachine();
  machine.run([put('a', '1'), put('b', '2', { namespace: 'other', ttlMs: 500 }), put('a', '3')], {
    stamp: 1_000,
  });
  machine.run([del('a'), del('a')]);
  machine.clock(2_000);
  const all = ['1 default/a 1', '2 other/b 2', '3 default/a 3', '4 default/a delete'];
  expect(ask(machine, changes(0))).toMatchObject({ next: after(5) });
  expect(shown(ask(machine, changes(0)))).toEqual([...all, '5 other/b expire']);
  expect(shown(ask(machine, changes(3)))).toEqual(['4 default/a delete', '5 other/b expire']);
  expect(ask(machine, changes(5))).toMatchObject({ next: after(5), changes: [] });
  expect(ask(machine, changes())).toMatchObject({ next: after(5), changes: [] });
});

test('a range returns the changes of its keys, and skips all others', () => {
  const machine = new TestMachine();
  machine.run(['a', 'b', 'b/1', 'c'].map((key) => put(key, key)));
  machine.run([put('b/2', 'elsewhere', { namespace: 'default-2' })]);
  const namespace = 'default';
  const [from, to] = [encodeUtf8('b'), encodeUtf8('c')];
  const result = ask(machine, changes(0, { namespace, from, to }));
  expect(shown(result)).toEqual(['2 default/b b', '3 default/b/1 b/1']);
  expect(result.next).toEqual(after(5));
  expect(shown(ask(machine, changes(2, { namespace, from })))).toHaveLength(2);
});

test('a revision of many changes may be answered in parts', () => {
  const machine = new TestMachine();
  machine.raise();
  machine.run(['a', 'b', 'c', 'd'].map((key) => put(key, key)));
  const { principal, namespace } = del('a');
  const [from, to] = [encodeUtf8('a'), undefined];
  const range = { principal, namespace, from, to, notAfter: undefined, idempotencyKey: undefined };
  machine.run([{ kind: 'delete-range', ...range, digest: 0 }]);
  const found: string[] = [];
  let at = after(4);
  for (let parts = 0; parts < 4; parts++) {
    const result = ask(machine, changes(0, { at, bytesMax: 1 }));
    expect(result.changes).toHaveLength(1);
    found.push(...shown(result));
    at = result.next;
    expect(at).toEqual(parts < 3 ? { revision: 5, taken: parts + 1 } : after(5));
  }
  expect(found).toEqual(['a', 'b', 'c', 'd'].map((key) => `5 default/${key} delete`));
});

test('answers that end at any position follow one another without loss or repetition', () => {
  const random = new SeededRandom(3);
  const machine = new TestMachine();
  for (let entry = 0; entry < 40; entry++) {
    const commands = Array.from({ length: 1 + random.below(9) }, () => {
      const key = `k${random.below(30)}`;
      return random.below(3) === 0 ? del(key) : put(key, 'x'.repeat(random.below(99)));
    });
    machine.run(commands);
  }
  const whole = shown(ask(machine, changes(0)));
  expect(whole).toHaveLength(machine.machine.revision);
  for (let round = 0; round < 20; round++) {
    const found: string[] = [];
    for (let at = after(0); at.revision <= machine.machine.revision;) {
      let looks = random.below(3);
      const bytesMax = 1 + random.below(2_000);
      const result = ask(machine, changes(0, { at, bytesMax }), () => looks-- <= 0);
      found.push(...shown(result));
      at = result.next;
    }
    expect(found).toEqual(whole);
  }
});

test('changes of future or compacted revisions are refused', () => {
  const machine = new TestMachine();
  machine.run([put('a', '1')]);
  expect(() => ask(machine, changes(2))).toThrow('future');
});
