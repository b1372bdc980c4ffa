import { REFUSED, type Times, UNKNOWN } from './history.test-support.ts';
import { checkSerializability, describeSerialCheck } from './serializability.ts';
import type {
  AnyOperation,
  CarriedOut,
  Compare,
  Listed,
  RangeOperation,
  Seen,
  TransactionOperation,
  TransactionStep,
} from './several-keys.ts';

let client = 0;

function common([call, returned]: Times) {
  return { client: client++, protocol: 'grpc', call, return: returned } as const;
}

function transaction(
  times: Times,
  success: readonly TransactionStep[],
  result: TransactionOperation['result'],
  more: Partial<TransactionOperation> = {},
): TransactionOperation {
  return {
    ...common(times),
    kind: 'transaction',
    compares: [],
    failure: [],
    success,
    result,
    ...more,
  };
}

function done(
  revision: number,
  results: CarriedOut['results'],
  failed?: CarriedOut['failed'],
): CarriedOut {
  return { kind: 'carried-out', revision, succeeded: failed === undefined, failed, results };
}

/** The answer of a transaction that only reads: the compares at `places` have failed. */
function failedAt(...places: readonly number[]): CarriedOut {
  return done(
    1,
    [],
    places.map((place) => ({ place, version: 1, modRevision: 1 })),
  );
}

/** Reads all keys. */
function listing(
  times: Times,
  revision: number,
  entries: Readonly<Record<string, Seen>>,
): RangeOperation {
  const listed = Object.entries(entries).map(([key, seen]) => ({ key, ...seen }));
  const result: Listed = { kind: 'listed', revision, entries: listed };
  return { ...common(times), kind: 'range', from: 'a', to: 'z', result };
}

function withEntry(operation: RangeOperation, key: string): RangeOperation {
  const listed = operation.result as Listed;
  const entries = [...listed.entries, { key, ...at(1, '10') }];
  return { ...operation, result: { ...listed, entries } };
}

function rangeDelete(times: Times, revision: number, deleted: number): AnyOperation {
  const result = { kind: 'range-deleted' as const, revision, deleted };
  return { ...common(times), kind: 'delete-range', from: 'a', to: 'z', result };
}

const putOf = (key: string, value: string): TransactionStep => ({ kind: 'put', key, value });
const addTo = (key: string, by: number): TransactionStep => ({ kind: 'add', key, by });
const at = (modRevision: number, value: string): Seen => ({ modRevision, value });
const isValue = (key: string, operand: string): Compare => {
  return { key, target: 'value', relation: 'equal', operand };
};
const PUT = { kind: 'put', version: 1 } as const;

/** Creates two accounts with 10 each. */
const opened = transaction([0, 10], [putOf('a', '10'), putOf('b', '10')], done(1, [PUT, PUT]));
/** Moves 3 from a to b. */
const moved = transaction(
  [20, 30],
  [addTo('a', -3), addTo('b', 3)],
  done(2, [
    { kind: 'added', value: 7, version: 2 },
    { kind: 'added', value: 13, version: 2 },
  ]),
);

test.each<[string, string, readonly AnyOperation[]]>([
  [
    'a lost write',
    'missed',
    [
      opened,
      transaction([20, 30], [putOf('c', '5')], done(2, [PUT])),
      listing([40, 50], 2, { a: at(1, '10'), b: at(1, '10') }),
    ],
  ],
  [
    'a half-applied transaction',
    'half-applied',
    [opened, moved, listing([40, 50], 2, { a: at(2, '7'), b: at(1, '10') })],
  ],
  [
    'a half-applied transaction without an answer',
    'half-applied',
    [
      opened,
      { ...moved, result: UNKNOWN },
      listing([40, 50], 2, { a: at(2, '7'), b: at(1, '10') }),
    ],
  ],
  [
    'a stale read',
    'revision-order',
    [opened, moved, listing([40, 50], 1, { a: at(1, '10'), b: at(1, '10') })],
  ],
  [
    'a torn range',
    'torn',
    [opened, moved, listing([15, 50], 1, { a: at(1, '10'), b: at(2, '13') })],
  ],
  [
    'a key on two pages of one listing',
    'range',
    [opened, withEntry(listing([40, 50], 1, { a: at(1, '10'), b: at(1, '10') }), 'a')],
  ],
  [
    'a key of another range',
    'range',
    [opened, withEntry(listing([40, 50], 1, { a: at(1, '10'), b: at(1, '10') }), 'zz')],
  ],
  [
    'a phantom key',
    'phantom',
    [opened, listing([40, 50], 1, { a: at(1, '10'), b: at(1, '10'), c: at(1, '5') })],
  ],
  [
    'a change that no operation made',
    'phantom',
    [opened, listing([40, 50], 3, { a: at(3, '10'), b: at(1, '10') })],
  ],
  [
    'a refused transfer that has happened',
    'phantom',
    [
      opened,
      { ...moved, result: REFUSED },
      listing([40, 50], 2, { a: at(2, '7'), b: at(2, '13') }),
    ],
  ],
  [
    'a revision that two changes share',
    'revision-shared',
    [opened, moved, transaction([20, 30], [putOf('c', '')], done(2, [PUT]))],
  ],
  [
    'a wrong branch',
    'branch',
    [
      opened,
      transaction([20, 30], [putOf('c', '')], done(2, [PUT]), { compares: [isValue('a', '9')] }),
    ],
  ],
  [
    'a failed compare that the transaction does not have',
    'branch',
    [opened, transaction([20, 30], [], failedAt(0, 1), { compares: [isValue('a', '9')] })],
  ],
  [
    'a failed compare that is told twice',
    'branch',
    [opened, transaction([20, 30], [], failedAt(0, 0), { compares: [isValue('a', '9')] })],
  ],
  [
    'a result of another kind than its step',
    'answer',
    [transaction([0, 10], [putOf('a', '')], done(1, [{ kind: 'deleted', existed: false }]))],
  ],
  [
    'a sum of another value',
    'answer',
    [
      opened,
      transaction([20, 30], [addTo('a', 1)], done(2, [{ kind: 'added', value: 12, version: 2 }])),
    ],
  ],
  ['a count of keys that were not there', 'answer', [opened, rangeDelete([20, 30], 2, 3)]],
])('refused: %s (%s)', (_, rule, history) => {
  const check = checkSerializability(history);
  expect(check.violations.map((each) => each.rule)).toEqual([rule]);
  expect(describeSerialCheck(check)).toMatch(new RegExp(`^violation: .*\n\n${rule}: `));
});
