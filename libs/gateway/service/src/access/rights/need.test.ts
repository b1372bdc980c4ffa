import { DEFINITION_KINDS } from '@kvstore/features/apply';
import type { NestedOperation, SpanCompare } from '@kvstore/state-machine';
import { needsOfWrite } from './need.ts';

const [a, b, none] = [Buffer.from('a'), Buffer.from('b'), Buffer.alloc(0)];
const put = {
  kind: 'put',
  key: a,
  value: b,
  lease: 0n,
  keepsValue: false,
  keepsLease: false,
} as const;
const compare: SpanCompare = { key: a, end: b, target: 'version', relation: 'equal', operand: 0 };

test.each<[NestedOperation, string[]]>([
  [{ ...put, withPrevious: false }, ['write a..a\0']],
  [{ ...put, withPrevious: true }, ['write a..a\0', 'read a..a\0']],
  [{ kind: 'delete', key: a, end: none, withPrevious: false }, ['write a..']],
  [
    { kind: 'delete', key: a, end: b, withPrevious: true },
    ['write a..b', 'list a..b', 'read a..b'],
  ],
  [{ kind: 'delete', key: b, end: a, withPrevious: false }, ['write some']],
  [{ kind: 'range', key: a, end: b, revision: 0, withValues: false }, ['list a..b']],
  [{ kind: 'range', key: a, end: b, revision: 0, withValues: true }, ['list a..b', 'read a..b']],
  [{ kind: 'range', key: a, end: undefined, revision: 0, withValues: true }, ['read a..a\0']],
  [{ kind: 'branch', compares: [compare], success: [], failure: [] }, ['list a..b', 'read a..b']],
])(
  'operation %# needs its permissions even in a nested branch that may not run',
  (operation, expected) => {
    const needs = needsOfWrite(
      {
        kind: 'nested-transaction',
        namespace: 'default',
        principal: '',
        idempotencyKey: undefined,
        compares: [],
        success: [],
        failure: [{ kind: 'branch', compares: [], success: [], failure: [operation] }],
      },
      DEFINITION_KINDS,
    );
    const texts = needs.map((need) => {
      if (need.service !== 'kvstore' || need.keys === 'some') return `${need.verb} some`;
      const [from, to] = [need.keys.from, need.keys.to ?? none].map((key) =>
        Buffer.from(key).toString(),
      );
      return `${need.verb} ${from}..${to}`;
    });
    expect(texts).toEqual(expected);
  },
);
