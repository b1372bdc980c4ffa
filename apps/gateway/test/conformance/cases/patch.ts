import { longMessageCase, LARGE, type OperationCases } from '../case.ts';

const once = { key: 'a', patch: '{"n":1}', idempotency_key: 'once' };

export const patch: OperationCases = {
  method: 'Patch',
  route: 'PATCH /api/v1/keys/{key}',
  cases: {
    'a patch keeps the time to live, unless it names one': [
      { put: 'a/b', value: '{}', ttlMs: 1_000 },
      {
        ask: { key: 'a/b', patch: '{"n":1}' },
        reply: { key: 'a/b', version: 2, revision: 2, expires_at: '2026-01-02T03:04:06.678Z' },
      },
      {
        ask: { key: 'a/b', patch: '{}', ttl_seconds: 60 },
        reply: { expires_at: '2026-01-02T03:05:05.678Z' },
      },
      { ask: { key: 'a/b', patch: '{}', ttl_seconds: 0 }, reply: { version: 4 } },
      { passMs: 61_000 },
      { ask: { key: 'a/b', patch: '{}' }, reply: { version: 5 } },
    ],
    'a retry gets the first answer, whatever the value has become': [
      { put: 'a', value: '{}' },
      { ask: once, reply: { version: 2 } },
      { put: 'a', value: 'plain text' },
      { ask: once, reply: { version: 2 } },
      { ask: { ...once, patch: '{"n":2}' }, reply: 'IDEMPOTENCY_CONFLICT' },
    ],
    'a missing key, a large value and a value that is not JSON are refused': [
      { ask: { key: 'a', patch: '{}' }, reply: 'KEY_NOT_FOUND' },
      { put: 'a', value: '{"n":' },
      {
        ask: { key: 'a', patch: '{}' },
        reply: 'CONDITION_FAILED',
        reason: 'not-json',
        says: /is not JSON.*put/,
      },
      { put: 'a', value: `"${LARGE}"` },
      { ask: { key: 'a', patch: '{}' }, reply: 'VALUE_TOO_LARGE', says: /327680/ },
    ],
    'the result counts for a quota': [
      { put: 'a', value: '{"n":1}' },
      { quota: { bytes: 12 } },
      { ask: { key: 'a', patch: '{"m":1}' }, reply: 'QUOTA_EXCEEDED' },
      { ask: { key: 'a', patch: '{"m":1,"n":null}' }, reply: { version: 2 } },
    ],
    ...longMessageCase({ key: 'a', patch: '{}' }),
  },
};
