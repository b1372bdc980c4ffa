import type { OperationCases } from '../case.ts';

const MINUTE_MS = 60_000;
const DAY = { age_seconds: 86_400, revisions: 1_000_000 };
const ANY_NUMBER = { revisions: 0, clear: ['revisions'] };

export const retention: OperationCases = {
  method: 'Retention',
  route: 'GET /api/v1/admin/retention',
  cases: {
    'history is kept for a day': [
      { put: 'a' },
      { put: 'a' },
      { ask: {}, reply: { ...DAY, revision: 2 } },
      { passMs: 1_441 * MINUTE_MS },
      { ask: {}, reply: { ...DAY, revision: 2, oldest: 1, oldest_at: '2026-01-02T03:04:05.678Z' } },
    ],
  },
};

export const setRetention: OperationCases = {
  method: 'SetRetention',
  route: 'PUT /api/v1/admin/retention',
  cases: {
    'the rule holds at once': [
      { put: 'a' },
      { put: 'a' },
      { passMs: 5 * MINUTE_MS },
      { put: 'a' },
      { ask: { age_seconds: 600, ...ANY_NUMBER }, reply: { age_seconds: 600, revision: 3 } },
      {
        ask: { age_seconds: 120, revisions: 9 },
        reply: { age_seconds: 120, revisions: 9, oldest: 1, revision: 3 },
      },
      {
        ask: { age_seconds: 86_400, revisions: 9 },
        reply: { age_seconds: 86_400, revisions: 9, oldest: 1 },
      },
    ],
    'all of it can be kept': [
      { put: 'a' },
      { put: 'a' },
      {
        ask: { age_seconds: 0, revisions: 0, clear: ['age_seconds', 'revisions'] },
        reply: { revision: 2 },
      },
    ],
    'a limit that is left out is not lifted': [
      { ask: { age_seconds: 600 }, reply: 'INVALID_ARGUMENT', says: /revisions/ },
    ],
    'two minutes are kept at least': [
      { ask: { age_seconds: 119, ...ANY_NUMBER }, reply: 'INVALID_ARGUMENT', says: /119.*120/ },
      { ask: { age_seconds: -1, ...ANY_NUMBER }, reply: 'INVALID_ARGUMENT' },
      { ask: { age_seconds: 9_007_199_254_741, ...ANY_NUMBER }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};

export const compact: OperationCases = {
  method: 'Compact',
  route: 'POST /api/v1/admin/compact',
  cases: {
    'what is before a revision goes, but for the last two minutes': [
      { put: 'a' },
      { put: 'a' },
      { put: 'a' },
      {
        ask: { revision: 2 },
        reply: {
          revision: 3,
          warning: expect.stringMatching(
            /^Compaction stopped at revision 0, not 2\. The last two minutes/,
          ),
        },
      },
      { passMs: 2 * MINUTE_MS },
      {
        ask: { revision: 2 },
        reply: { revision: 3, oldest: 2, oldest_at: '2026-01-02T03:04:05.678Z' },
      },
      { ask: { revision: 1 }, reply: { revision: 3, oldest: 2 } },
      { ask: { revision: 3, discard_unarchived: true }, reply: { revision: 3, oldest: 3 } },
    ],
    'a revision that is not there yet is refused': [
      { put: 'a' },
      { ask: { revision: 2 }, reply: 'INVALID_ARGUMENT', says: /revision 2 .* 1/ },
      { ask: { revision: 0 }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};
