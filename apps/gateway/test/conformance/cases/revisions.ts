import type { Fields, OperationCases, Step } from '../case.ts';

const numbered = (...list: readonly number[]): Fields[] => list.map((revision) => ({ revision }));
const next = (before: Fields): Fields => ({
  prefix: 'a/',
  limit: 2,
  cursor: String(before['next_cursor']),
});

export const revisions: OperationCases = {
  method: 'Revisions',
  route: 'GET /api/v1/revisions',
  cases: {
    'a revision has its author and message': [
      { put: 'a', by: { principal: 'ada', message: 'why' } },
      { ask: {}, reply: { revisions: [{ author: 'ada', message: 'why' }] } },
    ],
    'the revisions of a prefix come with the newest first, including removals': [
      { put: 'a/é' },
      { put: 'b' },
      { put: 'a/é' },
      { delete: 'a/é' },
      { put: 'a/x', ttlMs: 1_000 },
      { passMs: 1_001 },
      {
        ask: { prefix: 'a/' },
        reply: {
          revision: 6,
          revisions: [
            { revision: 6, changes: [{ type: 'expire', key: 'a/x' }] },
            { revision: 5, changes: [{ type: 'put', key: 'a/x', version: 1 }] },
            { revision: 4, changes: [{ type: 'delete', key: 'a/é' }] },
            { revision: 3, changes: [{ type: 'put', key: 'a/é', version: 2 }] },
            { revision: 1, time: '2026-01-02T03:04:05.678Z', change_count: 1 },
          ],
        },
      },
      { ask: { limit: 6 }, reply: { revisions: numbered(6, 5, 4, 3, 2, 1) } },
    ],
    'pages go on where the one before ended': [
      ...['a/1', 'b', 'a/2', 'a/3', 'b', 'b', 'a/4', 'a/5'].map((put): Step => ({ put })),
      { ask: { prefix: 'a/', limit: 2 }, reply: { revisions: numbered(8, 7) } },
      { put: 'a/6' },
      { ask: next, reply: { revisions: numbered(4, 3) } },
      { ask: next, reply: { revisions: numbered(1) } },
      { ask: { prefix: 'a/', limit: 1 }, reply: { revisions: numbered(9) } },
      { ask: (before) => ({ ...next(before), prefix: 'b' }), reply: 'CURSOR_INVALID' },
      { ask: { limit: 1_001 }, reply: 'INVALID_ARGUMENT', says: /limit is above 1000/ },
    ],
  },
};
