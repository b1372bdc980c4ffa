import { LARGE, type OperationCases } from '../case.ts';

const prefix = 'u/';
const USER = { type: 'object', required: ['mail'], properties: { mail: { type: 'string' } } };
const WITH_AGE = { ...USER, properties: { ...USER.properties, age: { type: 'integer' } } };
const STRICTER = { ...WITH_AGE, required: ['mail', 'age'] };
const of = (schema: object) => ({ prefix, schema: JSON.stringify(schema) });

export const set: OperationCases = {
  method: 'SchemaSet',
  route: 'PUT /api/v1/admin/schema',
  answer: 'schema',
  cases: {
    'an optional property makes a version, and the same schema again does not': [
      { ask: of(USER), reply: { schema: { ...of(USER), version: 1, compatibility: 'backward' } } },
      { ask: of(WITH_AGE), reply: { schema: { version: 2, oldest_version: 1 } } },
      { ask: of(WITH_AGE), reply: { schema: { version: 2 } } },
    ],
    'an integer above 2^53 is stored and compared with all its digits': [
      {
        ask: { prefix, schema: '{"maximum":9007199254740993}' },
        reply: { schema: { version: 1 } },
      },
      {
        ask: of({ maximum: 2 ** 53 }),
        reply: 'CONDITION_FAILED',
        reason: 'incompatible-schema',
        says: /stricter maximum/,
      },
    ],
    'an incompatible change needs another rule, which then stays': [
      { schema: USER, prefix },
      {
        ask: of(STRICTER),
        reply: 'CONDITION_FAILED',
        reason: 'incompatible-schema',
        says: /backward.*requires "age"/,
      },
      { ask: { ...of(STRICTER), compatibility: 'forward' }, reply: { schema: { version: 2 } } },
      {
        ask: of(USER),
        reply: 'CONDITION_FAILED',
        reason: 'incompatible-schema',
        says: /forward.*previous schema requires "age"/,
      },
      { ask: { ...of(STRICTER), compatibility: 'none' }, reply: { schema: { version: 2 } } },
      { ask: of({ type: 'array' }), reply: { schema: { version: 3, compatibility: 'none' } } },
    ],
    'force skips the comparison once, and none warns that it stays': [
      { schema: USER, prefix },
      {
        ask: { ...of(STRICTER), force: true },
        reply: { schema: { version: 2, compatibility: 'backward' } },
      },
      {
        ask: of({ type: 'array' }),
        reply: 'CONDITION_FAILED',
        reason: 'incompatible-schema',
        says: /set it with force/,
      },
      {
        ask: { ...of(STRICTER), compatibility: 'none' },
        reply: { schema: { warnings: [expect.stringMatching(/later changes/) as string] } },
      },
    ],
    'what is not enforced is named': [
      {
        ask: of({ format: 'ulid' }),
        reply: { schema: { warnings: ['Not enforced: the format "ulid", at #.'] } },
      },
    ],
    'a version can be a condition': [
      { ask: { ...of(USER), if_version: 0 }, reply: { schema: { version: 1 } } },
      {
        ask: { ...of(WITH_AGE), if_version: 0 },
        reply: 'CONDITION_FAILED',
        reason: 'mismatch',
        says: /version 1, not 0/,
      },
      { ask: { ...of(WITH_AGE), if_version: 1 }, reply: { schema: { version: 2 } } },
    ],
    'what cannot be used is refused': [
      { ask: { prefix, schema: '{' }, reply: 'INVALID_ARGUMENT', says: /not JSON/ },
      { ask: of({ requierd: [] }), reply: 'INVALID_ARGUMENT', says: /unknown keyword: "requierd"/ },
      { ask: of({ title: 'x'.repeat(62_000) }), reply: 'INVALID_ARGUMENT', says: /60 KiB/ },
      { ask: { ...of(USER), compatibility: 'all' }, reply: 'INVALID_ARGUMENT', says: /backward/ },
      { ask: { ...of(USER), prefix: 'ä'.repeat(128) }, reply: 'INVALID_ARGUMENT', says: /255/ },
    ],
  },
};

export const get: OperationCases = {
  method: 'SchemaGet',
  route: 'GET /api/v1/admin/schema',
  answer: 'schema',
  cases: {
    'the last ten versions are kept': [
      { ask: { prefix }, reply: 'KEY_NOT_FOUND', says: /"u\/" has no schema/ },
      ...Array.from({ length: 11 }, (_, n) => ({ schema: { maximum: n + 1 }, prefix })),
      { ask: { prefix }, reply: { schema: { ...of({ maximum: 11 }), oldest_version: 2 } } },
      { ask: { prefix, version: 2 }, reply: { schema: { ...of({ maximum: 2 }), version: 2 } } },
      { ask: { prefix, version: 1 }, reply: 'KEY_NOT_FOUND', says: /no version 1/ },
    ],
    'fewer are kept of a large one': [
      ...['a', 'b', 'c'].map((each) => ({ schema: { title: each.repeat(30_000) }, prefix })),
      { ask: { prefix }, reply: { schema: { version: 3, oldest_version: 2 } } },
    ],
  },
};

export const list: OperationCases = {
  method: 'SchemaList',
  route: 'GET /api/v1/admin/schemas',
  cases: {
    'they are listed by prefix': [
      { schema: USER, prefix },
      { schema: {}, prefix: 'a' },
      { ask: {}, reply: { schemas: [{ prefix: 'a' }, { prefix, version: 1 }] } },
      { ask: { namespace: 'No' }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};

export const check: OperationCases = {
  method: 'SchemaCheck',
  route: 'POST /api/v1/admin/schema-check',
  cases: {
    'it lists the values that do not match the stored or a proposed schema': [
      { put: 'u/a', value: '{"mail":"a"}' },
      { put: 'u/b', value: '{"mail":1}' },
      { put: 'u/c', value: LARGE },
      { put: 'v', value: 'text' },
      { ask: { prefix }, reply: 'KEY_NOT_FOUND' },
      {
        ask: of(STRICTER),
        reply: {
          checked: 3,
          violations: [{ key: 'u/a', pointer: '/age' }, { key: 'u/b' }, { key: 'u/c' }],
        },
      },
      { schema: USER, prefix },
      {
        ask: { prefix },
        reply: {
          violations: [
            { key: 'u/b', prefix, version: 1, pointer: '/mail', detail: '/mail must be string' },
            { key: 'u/c', detail: expect.stringContaining('320 KiB') as string },
          ],
        },
      },
      { ask: of({ 'x-a': 1 }), reply: { warnings: ['Not enforced: the keyword "x-a", at #.'] } },
      { ask: { prefix, cursor: 'abc' }, reply: 'CURSOR_INVALID' },
    ],
    'a page has a thousand violations': [
      ...Array.from({ length: 1_002 }, (_, n) => ({ put: `u/${1_000 + n}` })),
      { ask: of(USER), reply: { checked: 1_000 } },
      {
        ask: ({ next_cursor: cursor }) => ({ ...of(USER), cursor }),
        reply: { checked: 2, violations: [{ key: 'u/2000' }, { key: 'u/2001' }] },
      },
      { ask: of(USER), reply: { checked: 1_000 } },
      { ask: ({ next_cursor: cursor }) => ({ ...of({}), cursor }), reply: 'CURSOR_INVALID' },
    ],
  },
};

export const validate: OperationCases = {
  method: 'SchemaValidate',
  route: 'POST /api/v1/validate',
  cases: {
    'every schema whose prefix the key has applies': [
      { schema: USER, prefix },
      { schema: STRICTER, prefix: 'u/adults/' },
      { ask: { key: 'u/a', value: '{"mail":"a"}' }, reply: { has_schema: true } },
      {
        ask: { key: 'u/adults/a', value: '{"mail":"a"}' },
        reply: { violation: { prefix: 'u/adults/', pointer: '/age', detail: '/age is required' } },
      },
      { ask: { key: 'u/adults/a', value: '[]' }, reply: { violation: { prefix } } },
    ],
  },
};

export const validateBatch: OperationCases = {
  method: 'SchemaValidateBatch',
  route: 'POST /api/v1/batch/validate',
  isInGraphql: false,
  cases: {
    'it lists the invalid values in order, and skips keys without a schema': [
      { schema: USER, prefix },
      {
        ask: {
          entries: [
            { key: 'u/c', value: '{}' },
            { key: 'other', value: 'text' },
            { key: 'u/a', value: '{"mail":"a"}' },
            { key: 'u/b', value: '[]' },
          ],
        },
        reply: { violations: [{ key: 'u/c', prefix, pointer: '/mail' }, { key: 'u/b' }] },
      },
    ],
    'it takes as many values as a transaction': [
      { schema: USER, prefix },
      { ask: { entries: usersThen(4_095, '{}') }, reply: { violations: [{ key: 'u/last' }] } },
      { ask: { entries: usersThen(4_096, '{}') }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};

/** Valid entries, followed by one with the given value. */
function usersThen(count: number, value: string) {
  const valid = Array.from({ length: count }, (_, n) => ({ key: `u/${n}`, value: '{"mail":"a"}' }));
  return [...valid, { key: 'u/last', value }];
}

export const remove: OperationCases = {
  method: 'SchemaDelete',
  route: 'DELETE /api/v1/admin/schema',
  cases: {
    'it says that there was one': [
      { schema: USER, prefix },
      { ask: { prefix }, reply: { existed: true } },
      { ask: { namespace: 'No' }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};
