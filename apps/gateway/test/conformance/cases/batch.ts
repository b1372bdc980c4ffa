import {
  longMessageCase,
  type Fields,
  FIRST_LEASE,
  LARGE,
  LARGE_CHECKSUM,
  type OperationCases,
  type Step,
} from '../case.ts';

const NOW = '2026-01-02T03:04:05.678Z';
const empty = (key: string): Fields => ({ key, value: '' });
const many = <T>(count: number, item: (i: number) => T): T[] =>
  Array.from({ length: count }, (_, i) => item(i));

export const batchPut: OperationCases = {
  method: 'BatchPut',
  route: 'POST /api/v1/batch/put',
  cases: {
    'each has a result of its own, in their order': [
      { put: 'a' },
      {
        ask: {
          entries: [
            { key: 'b', value: 'é', tags: { team: 'x' }, ttl_seconds: 60 },
            { key: 'a', value: '', if_version: 7 },
            { key: '', value: 'x' },
            { key: 'a', value: 'y', if_version: 1 },
          ],
        },
        reply: {
          revision: 3,
          results: [
            {
              key: 'b',
              status: 'ok',
              version: 1,
              mod_revision: 2,
              create_revision: 2,
              created_at: NOW,
              updated_at: NOW,
              expires_at: '2026-01-02T03:05:05.678Z',
            },
            { key: 'a', status: 'error', code: 'CONDITION_FAILED', reason: 'mismatch' },
            { status: 'error', code: 'INVALID_ARGUMENT' },
            { key: 'a', status: 'ok', version: 2, mod_revision: 3, create_revision: 1 },
          ],
        },
      },
    ],
    'only the items that pass the quota are refused': [
      { quota: { bytes: 4 } },
      {
        ask: {
          entries: [
            { key: 'a', value: '1' },
            { key: 'b', value: '12' },
            { key: 'c', value: '1' },
          ],
        },
        reply: { results: [{ status: 'ok' }, { code: 'QUOTA_EXCEEDED' }, { status: 'ok' }] },
      },
    ],
    'a key may end with a lease': [
      { grantMs: 10_000 },
      {
        ask: {
          entries: [
            { key: 'a', value: '', lease: FIRST_LEASE },
            { key: 'b', value: '', lease: 1 },
            { key: 'c', value: 'x', lease: FIRST_LEASE, ttl_seconds: 5 },
          ],
        },
        reply: {
          results: [
            { key: 'a', status: 'ok', version: 1 },
            { key: 'b', status: 'error', code: 'LEASE_NOT_FOUND' },
            { key: 'c', status: 'error', code: 'INVALID_ARGUMENT' },
          ],
        },
      },
    ],
    'keys and values at their limits, and above': [
      {
        ask: {
          entries: [
            { key: 'k'.repeat(1_024), value: 'x'.repeat(320 * 1_024) },
            empty('é'.repeat(512)),
            empty('k'.repeat(1_025)),
            { key: 'a', value: 'x'.repeat(320 * 1_024 + 1) },
            { key: 'b', value: 'v', ttl_seconds: 36_500 * 86_400 },
            { key: 'c', value: 'v', ttl_seconds: 36_500 * 86_400 + 1 },
          ],
        },
        reply: {
          revision: 4,
          results: [
            { status: 'ok' },
            { status: 'ok' },
            { status: 'error', code: 'KEY_TOO_LONG' },
            { status: 'ok' },
            { status: 'ok' },
            { status: 'error', code: 'INVALID_ARGUMENT' },
          ],
        },
      },
    ],
    'a retry repeats none of them': [
      {
        ask: { entries: [empty('a'), empty('b')], idempotency_key: 'x' },
        reply: { revision: 2 },
      },
      {
        ask: { entries: [empty('a'), empty('b')], idempotency_key: 'x' },
        reply: { revision: 2 },
      },
      { ask: { entries: [empty('a')], idempotency_key: 'é' }, reply: 'INVALID_ARGUMENT' },
    ],
    'one to a thousand': [
      {
        ask: { entries: many(1_001, (i) => empty(`k${i}`)) },
        reply: 'INVALID_ARGUMENT',
        says: /has 1001 items: it must have 1 to 1000/,
      },
      { ask: { entries: many(1_000, (i) => empty(`k${i}`)) }, reply: { revision: 1_000 } },
      { ask: { entries: [] }, reply: 'INVALID_ARGUMENT' },
      { ask: { entries: [empty('a')], namespace: 'A' }, reply: 'INVALID_ARGUMENT' },
    ],
    ...longMessageCase({ entries: [{ key: 'a', value: '1' }] }),
  },
};

export const batchGet: OperationCases = {
  method: 'BatchGet',
  route: 'POST /api/v1/batch/get',
  cases: {
    'each has a result of its own, in their order': [
      { put: 'a', value: '1' },
      { put: 'b', value: Uint8Array.of(0xff) },
      {
        ask: { keys: ['b', 'x', 'a', 'a'] },
        reply: {
          revision: 2,
          results: [
            { key: 'b', status: 'ok', value: '/w==', mod_revision: 2 },
            { key: 'x', status: 'error', code: 'KEY_NOT_FOUND' },
            { key: 'a', status: 'ok', value: '1', content_type: 'text/plain', created_at: NOW },
            { key: 'a', status: 'ok', value: '1' },
          ],
        },
      },
      { ask: { keys: ['a'], namespace: 'other' }, reply: { revision: 2 } },
    ],
    'a large value is left out, and has its size': [
      ...many(12, (i): Step => ({ put: `v${i}`, value: LARGE })),
      { put: 'small', value: 'v' },
      {
        ask: { keys: ['small', ...many(12, (i) => `v${i}`)] },
        reply: {
          revision: 13,
          results: [
            { status: 'ok', value: 'v' },
            ...many(12, (i) => ({
              key: `v${i}`,
              status: 'ok',
              omitted_bytes: LARGE.length,
              mod_revision: i + 1,
              checksum: LARGE_CHECKSUM,
            })),
          ],
        },
      },
    ],
    'one to a thousand': [
      { put: 'k999' },
      {
        ask: { keys: many(1_000, (i) => `k${i}`) },
        reply: { results: expect.arrayContaining([]) as Fields[] },
      },
      { ask: { keys: many(1_001, (i) => `k${i}`) }, reply: 'INVALID_ARGUMENT' },
      { ask: { keys: [] }, reply: 'INVALID_ARGUMENT' },
      { ask: { keys: ['a'], namespace: 'A' }, reply: 'INVALID_ARGUMENT' },
    ],
    'what is more than 3.5 MiB together is refused': [
      ...many(12, (i): Step => ({ put: `v${i}`, value: 'x'.repeat(320 * 1_024) })),
      { ask: { keys: many(11, (i) => `v${i}`) }, reply: { revision: 12 } },
      { ask: { keys: many(12, (i) => `v${i}`) }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};

export const batchDelete: OperationCases = {
  method: 'BatchDelete',
  route: 'POST /api/v1/batch/delete',
  cases: {
    'each has a result of its own, in their order': [
      { put: 'a' },
      { put: 'b' },
      {
        ask: { keys: ['b', 'x', ''], idempotency_key: 'once' },
        reply: {
          revision: 3,
          results: [
            { key: 'b', status: 'ok', existed: true },
            { key: 'x', status: 'ok' },
            { status: 'error', code: 'INVALID_ARGUMENT' },
          ],
        },
      },
      { put: 'b' },
      { ask: { keys: ['b', 'x', ''], idempotency_key: 'once' }, reply: { revision: 3 } },
      { ask: { keys: ['a', 'b'] }, reply: { revision: 6 } },
    ],
    'one to a thousand': [
      { put: 'k0' },
      { ask: { keys: many(1_001, (i) => `k${i}`) }, reply: 'INVALID_ARGUMENT', says: /1001 items/ },
      { ask: { keys: [] }, reply: 'INVALID_ARGUMENT' },
      { ask: { keys: ['a'], namespace: 'A' }, reply: 'INVALID_ARGUMENT' },
      { ask: { keys: many(1_000, (i) => `k${i}`) }, reply: { revision: 2 } },
    ],
    ...longMessageCase({ keys: ['a'] }),
  },
};
