import { type Fields, LARGE, type OperationCases, type Step } from '../case.ts';

const values = (...list: readonly string[]): Fields[] => list.map((value) => ({ value }));
const CURSOR = (before: Fields): string => String(before['next_cursor']);

export const history: OperationCases = {
  method: 'History',
  route: 'GET /api/v1/history/{key}',
  cases: {
    'versions and removals come with the newest first': [
      { put: 'a/é ', value: 'one', tags: { x: '1' } },
      { put: 'other' },
      { delete: 'a/é ' },
      { put: 'a/é ', value: 'two', ttlMs: 1_000 },
      { passMs: 1_001 },
      {
        ask: { key: 'a/é ' },
        reply: {
          revision: 5,
          entries: [
            { key: 'a/é ', removed: 'expire', mod_revision: 5 },
            { value: 'two', version: 1, create_revision: 4, mod_revision: 4 },
            { removed: 'delete', mod_revision: 3, updated_at: '2026-01-02T03:04:05.678Z' },
            { value: 'one', version: 1, mod_revision: 1, tags: { x: '1' } },
          ],
        },
      },
      { ask: { key: 'a/é ', namespace: 'none' }, reply: { revision: 5 } },
    ],
    'a version has the author and message of its revision': [
      { put: 'a', ttlMs: 1_000, by: { principal: 'ädä', message: 'why\n"not"' } },
      { passMs: 1_001 },
      {
        ask: { key: 'a' },
        reply: { entries: [{ author: '(expiry)' }, { author: 'ädä', message: 'why\n"not"' }] },
      },
    ],
    'a large value is left out, and has its size': [
      { put: 'a', value: 'small' },
      { put: 'a', value: LARGE },
      {
        ask: { key: 'a' },
        reply: { entries: [{ omitted_bytes: LARGE.length, mod_revision: 2 }, { value: 'small' }] },
      },
    ],
    'pages go on where the one before ended': [
      ...['1', '2', '3', '4', '5'].map((value): Step => ({ put: 'a', value })),
      { ask: { key: 'a', limit: 2 }, reply: { entries: values('5', '4') } },
      { put: 'a', value: '6' },
      {
        ask: (before) => ({ key: 'a', limit: 2, cursor: CURSOR(before) }),
        reply: { entries: values('3', '2') },
      },
      {
        ask: (before) => ({ key: 'a', limit: 2, cursor: CURSOR(before) }),
        reply: { entries: values('1') },
      },
      { ask: { key: 'a', limit: 1 }, reply: { entries: values('6') } },
      { ask: (before) => ({ key: 'b', cursor: CURSOR(before) }), reply: 'CURSOR_INVALID' },
      { ask: { key: 'a', limit: 1 }, reply: { entries: values('6') } },
      {
        ask: (before) => ({ key: 'a', namespace: 'x', cursor: CURSOR(before) }),
        reply: 'CURSOR_INVALID',
      },
    ],
    'a page of large values ends at 4 MiB': [
      ...Array.from({ length: 14 }, (_, i): Step => ({
        put: 'a',
        value: String(10 + i).repeat(160_000),
      })),
      { ask: { key: 'a' }, reply: { entries: Array.from({ length: 12 }, () => ({ key: 'a' })) } },
      {
        ask: (before) => ({ key: 'a', cursor: CURSOR(before) }),
        reply: { entries: [{ mod_revision: 2 }, { mod_revision: 1 }] },
      },
    ],
    'versions below the oldest revision are gone, but for the one that was current then': [
      { put: 'a', value: '1' },
      { put: 'a', value: '2' },
      { put: 'b' },
      { ask: { key: 'a' }, reply: { entries: values('2', '1') } },
      { compact: true },
      { put: 'a', value: '3' },
      { ask: { key: 'a' }, reply: { entries: values('3', '2'), oldest: 3, revision: 4 } },
    ],
    'bad input has one code': [
      { ask: { key: 'k'.repeat(1025) }, reply: 'KEY_TOO_LONG' },
      { ask: { key: '' }, reply: 'INVALID_ARGUMENT' },
      { ask: { key: 'a', limit: 1001 }, reply: 'INVALID_ARGUMENT' },
      { ask: { key: 'a', namespace: '-' }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};
