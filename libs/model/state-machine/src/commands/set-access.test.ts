import { decodeUtf8, encodeUtf8 } from '@kvstore/std';
import { put, TestMachine, write } from '../machine.test-support.ts';
import { RejectCode } from '../outcomes/outcome.ts';
import { type AccessQuery, decodeResult } from '../queries/query.ts';
import type { SetAccessCommand } from './set-access.ts';

const set = (replaces: number, text: string, allowedBy = replaces): SetAccessCommand => ({
  kind: 'set-access',
  ...write,
  replaces,
  allowedBy,
  document: encodeUtf8(text),
});

let machine: TestMachine;
beforeEach(() => {
  machine = new TestMachine();
  machine.raise();
});

function rules() {
  const result = decodeResult<AccessQuery>(
    'access',
    machine.machine.query({ kind: 'access' }, () => false),
  );
  if ('kind' in result) throw new Error(result.kind);
  const { document, ...more } = result;
  return { ...more, document: decodeUtf8(document) };
}

test('a store begins without rules, and keeps the last ones', () => {
  expect(rules()).toEqual({ revision: 0, changedAt: 0, changedBy: '', document: '' });
  expect(machine.run([set(0, 'one')], { stamp: 5_000 })).toEqual([
    { kind: 'access-set', access: 1 },
  ]);
  expect(machine.run([set(1, 'two')], { stamp: 6_000 })).toEqual([
    { kind: 'access-set', access: 2 },
  ]);
  machine.restart();
  expect(machine.machine.accessRevision).toBe(2);
  expect(rules()).toEqual({ revision: 2, changedAt: 6_000, changedBy: 'alice', document: 'two' });
  expect(machine.machine.revision).toBe(0);
});

test('only one of two concurrent changes to the same rules succeeds', () => {
  machine.run([set(0, 'one')]);
  expect(machine.run([set(1, 'mine'), set(1, 'yours', 2)])).toMatchObject([
    { kind: 'access-set', access: 2 },
    { kind: 'rejected', code: RejectCode.conditionFailed, actualVersion: 2 },
  ]);
  expect(rules().document).toBe('mine');
});

test('a command under former rules is refused, also one that an idempotency key remembers', () => {
  const once = put('a', 'v', { idempotencyKey: 'once' });
  expect(machine.run([once])).toMatchObject([{ kind: 'put' }]);
  machine.run([set(0, 'one')]);
  const refused = { kind: 'rejected', code: RejectCode.accessChanged, actualVersion: 1 };
  expect(machine.run([once, put('a', 'w'), set(1, 'two', 0)])).toMatchObject([
    refused,
    refused,
    refused,
  ]);
  expect(machine.text('a')).toBe('v');
  expect(machine.run([{ ...once, allowedBy: 1 }, put('a', 'w', { allowedBy: 1 })])).toMatchObject([
    { kind: 'put', revision: 1 },
    { kind: 'put', revision: 2 },
  ]);
});

test('rules have a limit', () => {
  const document = 'x'.repeat(256 * 1024);
  expect(machine.run([set(0, `${document}x`)])).toMatchObject([
    { kind: 'rejected', code: RejectCode.invalidArgument },
  ]);
  expect(machine.run([set(0, document)])).toMatchObject([{ kind: 'access-set' }]);
});

test('below level 7 rules cannot be set', () => {
  const old = new TestMachine();
  old.raise(6);
  expect(old.run([set(0, 'one')])).toMatchObject([
    { kind: 'rejected', code: RejectCode.featureLevel },
  ]);
});
