import { longMessageCase, type OperationCases } from '../case.ts';

export const setTtl: OperationCases = {
  method: 'SetTtl',
  route: 'PATCH /api/v1/keys/{key}',
  cases: {
    'the end of a key changes, and nothing else': [
      { put: 'a/b', value: 'v', ttlMs: 1_000 },
      {
        ask: { key: 'a/b', ttl_seconds: 60 },
        reply: {
          key: 'a/b',
          namespace: 'default',
          version: 2,
          revision: 2,
          create_revision: 1,
          expires_at: '2026-01-02T03:05:05.678Z',
        },
      },
      { passMs: 59_000 },
      { ask: { key: 'a/b', ttl_seconds: 0 }, reply: { version: 3 } },
      { passMs: 9_000_000 },
      { ask: { key: 'a/b', ttl_seconds: 1 }, reply: { version: 4 } },
      { passMs: 1_001 },
      { ask: { key: 'a/b', ttl_seconds: 1 }, reply: 'KEY_NOT_FOUND' },
    ],
    'what cannot be': [
      { put: 'a' },
      { ask: { key: 'a', ttl_seconds: 36_500 * 86_400 + 1 }, reply: 'INVALID_ARGUMENT' },
      { ask: { key: 'a', ttl_seconds: 5, namespace: 'A' }, reply: 'INVALID_ARGUMENT' },
      { ask: { key: 'x', ttl_seconds: 5 }, reply: 'KEY_NOT_FOUND' },
    ],
    ...longMessageCase({ key: 'a', ttl_seconds: 1 }),
  },
};
