import { longMessageCase, type OperationCases, type Step } from '../case.ts';

const puts = (...names: readonly string[]): Step[] => names.map((put) => ({ put, value: put }));

export const deleteRange: OperationCases = {
  method: 'DeleteRange',
  route: 'DELETE /api/v1/keys',
  cases: {
    'the keys of a prefix, in one revision': [
      ...puts('a', 'a/1', 'a/2', 'b'),
      { ask: { prefix: 'a/' }, reply: { deleted: 2, revision: 5, steps: 1 } },
      { ask: { prefix: 'a/' }, reply: { revision: 5, steps: 1 } },
      { ask: { start: 'a', end: 'b' }, reply: { deleted: 1, revision: 6 } },
      { ask: { prefix: 'b', namespace: 'other' }, reply: { revision: 6 } },
    ],
    'more than a thousand in several steps': [
      ...Array.from({ length: 2_001 }, (_, i): Step => ({ put: `k${10_000 + i}` })),
      { ask: { prefix: 'k' }, reply: { deleted: 2_001, revision: 2_004, steps: 3 } },
    ],
    'a retry deletes nothing that was written since': [
      ...puts('a'),
      { ask: { prefix: 'a', idempotency_key: 'once' }, reply: { deleted: 1, revision: 2 } },
      ...puts('a'),
      { ask: { prefix: 'a', idempotency_key: 'once' }, reply: { deleted: 1, revision: 2 } },
      { ask: { prefix: 'b', idempotency_key: 'once' }, reply: 'IDEMPOTENCY_CONFLICT' },
      { ask: { prefix: 'a' }, reply: { deleted: 1 } },
    ],
    'everything at once only when it is said': [
      { ask: {}, reply: 'INVALID_ARGUMENT' },
      { ask: { namespace: 'other' }, reply: 'INVALID_ARGUMENT' },
      { ask: { start: 'b', end: 'a' }, reply: 'INVALID_ARGUMENT', says: /range is empty/ },
      { ask: { prefix: 'a', start: 'b' }, reply: 'INVALID_ARGUMENT', says: /range is empty/ },
    ],
    'bounds as long as a key, and one byte above': [
      ...puts('a'),
      { ask: { prefix: 'a'.repeat(1_024) }, reply: { revision: 1 } },
      { ask: { start: 'a'.repeat(1_024), end: 'b'.repeat(1_024) }, reply: { revision: 1 } },
      ...['prefix', 'start', 'end'].map((name) => ({
        ask: { [name]: '0'.repeat(1_025) },
        reply: 'INVALID_ARGUMENT' as const,
        says: /1025 bytes: the maximum key length is 1024/,
      })),
      { ask: { prefix: 'a' }, reply: { deleted: 1 } },
    ],
    ...longMessageCase({ prefix: 'a' }),
  },
};
