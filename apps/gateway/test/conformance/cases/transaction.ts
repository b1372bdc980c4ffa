import { longMessageCase, type Fields, FIRST_LEASE, LARGE, type OperationCases } from '../case.ts';

const put = (key: string, value = 'v', more: Fields = {}): Fields => {
  return { type: 'PUT', key, value, ...more };
};
const many = (count: number): Fields[] => Array.from({ length: count }, (_, i) => put(`k${i}`));
const gets = (count: number): Fields[] => many(count).map(({ key }) => ({ type: 'GET', key }));

const guarded = (revision: number): Fields => ({
  compare: [{ key: 'lock', target: 'CREATE_REVISION', op: 'EQUAL', number: revision }],
  success: [put('a', 'written', { lease: 0 })],
});

const MISMATCH = { reply: 'CONDITION_FAILED', reason: 'mismatch' } as const;
const ifUnchanged = (revision: number, count: number): Fields => ({
  if_unchanged: [{ prefix: 'app/', revision, count }],
  operations: [put('out')],
});

const LIMIT = 352 * 1_024;
/**
 * A transaction that compares two values of `bytes` in total. Unlike the values of puts, compared
 * values must fit in the command.
 */
const large = (bytes: number): Fields => ({
  compare: [300 * 1_024, bytes - 300 * 1_024].map((length) => ({
    key: 'a',
    target: 'VALUE',
    value: 'x'.repeat(length),
  })),
  failure: [put('a')],
  // A fixed key, because it counts towards the size and generated keys vary in length.
  idempotency_key: 'large',
});
/**
 * For a transaction that compares `LIMIT` bytes: how many bytes would have fitted, according to
 * the error.
 */
const fitting = (detail: unknown): number =>
  LIMIT - (Number(/has (\d+) bytes/.exec(String(detail))?.[1]) - LIMIT);

const smallValue = (n: number, mark: string): string =>
  `${n}${n === 300 ? mark : ''}`.padEnd(900, 'v');
const withSmallValues = (mark: string): Fields => ({
  operations: Array.from({ length: 1_000 }, (_, n) => put(`k${n}`, smallValue(n, mark))),
  idempotency_key: 'x',
});

const MEDIUM = 'm'.repeat(200 * 1_024);
const withLargeValues = (last: string): Fields => ({
  operations: [put('a', LARGE), put('b', `${LARGE}${last}`), put('c', MEDIUM), put('d', MEDIUM)],
  idempotency_key: 'x',
});

const countFor = (ttl_seconds: number) => ({
  operations: [{ type: 'ADD', key: 'n', by: 1, ttl_seconds }],
});

const decimal = (key: string, op: string, operand: string, succeeded: boolean) => ({
  ask: {
    compare: [{ key, target: 'VALUE', op, decimal: operand }],
    success: gets(1),
    failure: [{ type: 'GET', key: 'else' }],
  },
  reply: { results: [{ key: succeeded ? 'k0' : 'else' }] },
});

export const transaction: OperationCases = {
  method: 'Transaction',
  route: 'POST /api/v1/transaction',
  cases: {
    'an addition sets its time to live only when it creates the key': [
      { ask: countFor(60), reply: { results: [{ number: 1 }] } },
      { passMs: 59_000 },
      { ask: countFor(60), reply: { results: [{ number: 2 }] } },
      { passMs: 1_001 },
      { ask: countFor(0), reply: { results: [{ number: 1 }] } },
      { ask: countFor(60), reply: { results: [{ number: 2 }] } },
      { passMs: 61_000 },
      { ask: countFor(60), reply: { results: [{ number: 3 }] } },
      { ask: countFor(-1), reply: 'INVALID_ARGUMENT' },
    ],
    'a number is compared as a number, and any other value fails the comparison': [
      { put: 'nine', value: '9' },
      { put: 'id', value: '9007199254740993' },
      { put: 'word', value: 'many' },
      { put: 'long', value: '1'.repeat(LARGE.length) },
      decimal('nine', 'GREATER', '50', false),
      decimal('nine', 'LESS', '100', true),
      decimal('nine', 'EQUAL', '9.0', true),
      decimal('id', 'GREATER', '9007199254740992', true),
      decimal('word', 'NOT_EQUAL', '1', false),
      decimal('long', 'GREATER', '1', false),
      decimal('missing', 'LESS', '1', false),
      {
        ...decimal('nine', 'LESS', '1,5', false),
        reply: 'INVALID_ARGUMENT',
        says: /a number such/,
      },
    ],
    'all of it is one revision': [
      { put: 'a', value: 'old' },
      {
        ask: {
          operations: [
            put('b', 'new', { ttl_seconds: 60, tags: { x: 'y' } }),
            { type: 'DELETE', key: 'a' },
            { type: 'GET', key: 'b' },
            { type: 'GET', key: 'a' },
            { type: 'ADD', key: 'n', by: -3 },
          ],
        },
        reply: {
          succeeded: true,
          revision: 2,
          results: [
            { type: 'put', key: 'b', version: 1 },
            { type: 'delete', key: 'a', existed: true },
            {
              type: 'get',
              key: 'b',
              entry: { key: 'b', value: 'new', mod_revision: 2, tags: { x: 'y' } },
            },
            { type: 'get', key: 'a' },
            { type: 'add', key: 'n', version: 1, number: -3 },
          ],
        },
      },
    ],
    'above the quota it may compare and delete, and is refused only for net growth': [
      { put: 'a' },
      { put: 'b' },
      { quota: { keys: 1 } },
      {
        ask: {
          operations: [{ type: 'DELETE', key: 'a' }, put('c'), { type: 'ADD', key: 'n', by: 1 }],
        },
        reply: 'QUOTA_EXCEEDED',
        says: /default uses 2 of the 1 keys.*kvstore quota set/,
      },
      { ask: { operations: [{ type: 'DELETE', key: 'a' }, put('c')] }, reply: { revision: 3 } },
      {
        ask: {
          compare: [{ key: 'b', target: 'VERSION', op: 'EQUAL', number: 1 }],
          success: [{ type: 'DELETE', key: 'b' }],
        },
        reply: { succeeded: true, revision: 4 },
      },
    ],
    'a large value that it reads is left out, and has its size': [
      { put: 'a', value: LARGE },
      {
        ask: { operations: [{ type: 'GET', key: 'a' }, put('b')] },
        reply: {
          results: [
            { type: 'get', key: 'a', entry: { omitted_bytes: LARGE.length, mod_revision: 1 } },
            { type: 'put', key: 'b' },
          ],
        },
      },
    ],
    'the create revision of a lock guards what its holder writes': [
      { grantMs: 10_000 },
      { put: 'lock', lease: FIRST_LEASE },
      { ask: guarded(1), reply: { succeeded: true, revision: 2 } },
      { passMs: 10_000 },
      { ask: guarded(1), reply: { revision: 3 } },
      { put: 'lock' },
      { ask: guarded(1), reply: { revision: 4 } },
      { ask: guarded(4), reply: { succeeded: true, revision: 5 } },
    ],
    'a condition that does not hold is a conflict, and changes nothing': [
      { put: 'a' },
      {
        ask: {
          operations: [
            put('b'),
            put('a', 'x', { conditions: [{ if_version_match: 1 }, { if_revision_match: 9 }] }),
          ],
        },
        reply: 'CONDITION_FAILED',
        reason: 'mismatch',
      },
      {
        ask: {
          operations: [
            put('a', 'x', { conditions: [{ if_exists: true, if_value_match: '' }] }),
            put('b', 'x', { conditions: [{ if_exists: false }, { if_version_match: 0 }] }),
          ],
        },
        reply: { succeeded: true, revision: 2 },
      },
    ],
    'what is no integer is a conflict, too': [
      { put: 'n', value: 'x' },
      {
        ask: { operations: [put('a'), { type: 'ADD', key: 'n', by: 1 }] },
        reply: 'CONDITION_FAILED',
        reason: 'not-an-integer',
      },
      { ask: { operations: [{ type: 'GET', key: 'a' }] }, reply: { revision: 1 } },
    ],
    'what cannot be': [
      { ask: {}, reply: 'INVALID_ARGUMENT' },
      { ask: { operations: [put('a'), { type: 'DELETE', key: 'a' }] }, reply: 'INVALID_ARGUMENT' },
      { ask: { operations: [put('a')], success: [put('b')] }, reply: 'INVALID_ARGUMENT' },
      { ask: { operations: [put('')] }, reply: 'INVALID_ARGUMENT' },
    ],
    'what an operation would not use is refused, and nothing is written': [
      ...(
        [
          [{ type: 'ADD', key: 'a', by: 1, lease: 60 }, /ADD does not accept.*takes by/],
          [{ type: 'ADD', key: 'a', by: 1, tags: { x: 'y' } }, /has tags/],
          [{ type: 'DELETE', key: 'a', by: 1 }, /takes only a key/],
          [{ type: 'GET', key: 'a', content_type: 'text/plain' }, /has content(_t|T)ype/],
          [put('a', 'v', { by: 1 }), /has by, which PUT does not accept/],
          [put('a', 'v', { conditions: [{}] }), /operations\[1\].* (an empty condition|is empty)/],
        ] as const
      ).map(([operation, says]) => ({
        ask: { operations: [put('b'), operation] },
        reply: 'INVALID_ARGUMENT' as const,
        says,
      })),
      {
        ask: {
          compare: [{ key: 'b', target: 'EXISTS', number: 0 }],
          success: [put('b', 'v', { conditions: [{ if_exists: true }] })],
        },
        reply: 'INVALID_ARGUMENT',
        says: /success\[0\] has conditions/,
      },
      {
        ask: { compare: [{ key: 'b', target: 'EXISTS', number: 2 }] },
        reply: 'INVALID_ARGUMENT',
        says: /compares EXISTS: it needs true or false/,
      },
      { ask: { operations: [{ type: 'GET', key: 'b' }] }, reply: { results: [{ type: 'get' }] } },
    ],
    'a range must be as it was read': [
      { put: 'app/a' },
      { put: 'app/b' },
      { put: 'other' },
      { ask: ifUnchanged(2, 2), reply: { succeeded: true, revision: 4 } },
      { put: 'app/a' },
      { ask: ifUnchanged(2, 2), ...MISMATCH, says: /at revision 5, after 2/ },
      { delete: 'app/b' },
      { ask: ifUnchanged(5, 2), ...MISMATCH, says: /has 1 key, not 2/ },
      { ask: ifUnchanged(99, 1), ...MISMATCH, says: /the store is at 6/ },
      {
        ask: {
          ...ifUnchanged(6, 1),
          operations: [put('out', 'v', { conditions: [{ if_exists: false }] })],
        },
        ...MISMATCH,
        says: /condition of operation 0/,
      },
      {
        ask: {
          if_unchanged: [{ start: 'app/', end: 'b', revision: 4, count: 1 }],
          success: [put('out')],
          failure: [{ type: 'DELETE', key: 'out' }],
        },
        reply: { revision: 7, results: [{ type: 'delete' }] },
      },
      {
        ask: { ...ifUnchanged(0, 0), if_unchanged: [{ prefix: 'new/', revision: 0, count: 0 }] },
        reply: { succeeded: true },
      },
    ],
    'a transaction that only checks a range writes nothing': [
      { put: 'app/a' },
      { put: 'app/b' },
      {
        ask: { ...ifUnchanged(2, 2), operations: gets(1) },
        reply: { succeeded: true, revision: 2 },
      },
      { ask: { if_unchanged: [{ revision: 2, count: 2 }] }, reply: { succeeded: true } },
      { ask: { ...ifUnchanged(1, 2), operations: gets(1) }, ...MISMATCH },
      { ask: { ...ifUnchanged(2, 3), operations: gets(1) }, ...MISMATCH },
    ],
    'a condition on a range needs its revision and its count': [
      {
        ask: { ...ifUnchanged(0, 0), if_unchanged: [{ revision: 0 }] },
        reply: 'INVALID_ARGUMENT',
        says: /count/,
      },
      {
        ask: { ...ifUnchanged(0, 0), if_unchanged: [{ count: 0 }] },
        reply: 'INVALID_ARGUMENT',
        says: /revision/,
      },
    ],
    'at most 4,096 operations': [
      {
        ask: { operations: many(4_097) },
        reply: 'INVALID_ARGUMENT',
        says: /has 4097 operations, the limit is 4096/,
      },
      { ask: { operations: many(4_096) }, reply: { succeeded: true, revision: 1 } },
    ],
    'at most 352 KiB besides the values of puts, to the byte': [
      { ask: large(LIMIT), reply: 'VALUE_TOO_LARGE', says: /has \d+ bytes.*limit is 360448/ },
      {
        ask: ({ detail }) => large(fitting(detail) + 1),
        reply: 'VALUE_TOO_LARGE',
        says: /has 360449 bytes.*limit is 360448/,
      },
      {
        ask: { operations: [{ type: 'GET', key: 'a' }] },
        reply: { succeeded: true, results: [{ type: 'get', key: 'a' }] },
      },
      { ask: large(LIMIT), reply: 'VALUE_TOO_LARGE' },
      {
        ask: ({ detail }) => large(fitting(detail)),
        reply: { revision: 1, results: [{ type: 'put' }] },
      },
    ],
    'large values are written in one revision, and once': [
      { ask: withLargeValues('!'), reply: { succeeded: true, revision: 1 } },
      { ask: withLargeValues('!'), reply: { succeeded: true, revision: 1 } },
      { ask: withLargeValues('?'), reply: 'IDEMPOTENCY_CONFLICT' },
      {
        ask: { operations: ['b', 'c', 'd'].map((key) => ({ type: 'GET', key })) },
        reply: {
          revision: 1,
          results: [
            { entry: { omitted_bytes: LARGE.length + 1 } },
            { entry: { value: MEDIUM } },
            { entry: { value: MEDIUM } },
          ],
        },
      },
    ],
    'a thousand values of 900 bytes are written in one revision, and once': [
      { ask: withSmallValues('!'), reply: { succeeded: true, revision: 1 } },
      { ask: withSmallValues('!'), reply: { succeeded: true, revision: 1 } },
      { ask: withSmallValues('?'), reply: 'IDEMPOTENCY_CONFLICT' },
      {
        ask: { operations: [0, 300, 999].map((n) => ({ type: 'GET', key: `k${n}` })) },
        reply: { results: [0, 300, 999].map((n) => ({ entry: { value: smallValue(n, '!') } })) },
      },
    ],
    'ranges of more than 500,000 keys are refused': [
      { ask: ifUnchanged(0, 500_001), reply: 'INVALID_ARGUMENT', says: /names 500001 keys/ },
    ],
    'a large value is not written if a condition fails': [
      {
        ask: {
          operations: [put('a', LARGE), put('b', 'v', { conditions: [{ if_exists: true }] })],
        },
        reply: 'CONDITION_FAILED',
        reason: 'mismatch',
      },
      { ask: { operations: [put('b')] }, reply: { revision: 1 } },
    ],
    'what it reads is at most 3.5 MiB, but one that has written succeeds': [
      ...many(12).map(({ key }) => ({ put: String(key), value: 'x'.repeat(320 * 1_024) })),
      { ask: { operations: gets(12) }, reply: 'INVALID_ARGUMENT', says: /read fewer keys/ },
      { ask: { operations: gets(11) }, reply: { revision: 12 } },
      {
        ask: { operations: [put('a'), ...gets(12)] },
        reply: {
          revision: 13,
          results: [
            ...Array.from({ length: 12 }, () => ({})),
            { entry: { omitted_bytes: 320 * 1_024 } },
          ],
        },
      },
    ],
    'a retry is answered alike': [
      { ask: { operations: [{ type: 'ADD', key: 'n', by: 1 }], idempotency_key: 'x' }, reply: {} },
      {
        ask: { operations: [{ type: 'ADD', key: 'n', by: 1 }], idempotency_key: 'x' },
        reply: { revision: 1, results: [{ number: 1 }] },
      },
      {
        ask: { operations: [{ type: 'ADD', key: 'n', by: 2 }], idempotency_key: 'x' },
        reply: 'IDEMPOTENCY_CONFLICT',
      },
    ],
    ...longMessageCase({ operations: [{ type: 'DELETE', key: 'a' }] }),
  },
};
