import {
  type Fields,
  FIRST_LEASE,
  LARGE,
  LARGE_CHECKSUM,
  type OperationCases,
  type Step,
} from '../case.ts';

const keys = (...names: readonly string[]): Fields[] => names.map((key) => ({ key }));
const puts = (...names: readonly string[]): Step[] => names.map((put) => ({ put, value: put }));
const CURSOR = (before: Fields): string => String(before['next_cursor']);

export const list: OperationCases = {
  method: 'List',
  route: 'GET /api/v1/keys',
  cases: {
    'entries have what was stored, in the order of their bytes': [
      { put: 'é', value: 'later' },
      { put: 'a', value: '', type: 'x/y', tags: { team: 'a b' }, ttlMs: 60_000 },
      { put: 'B', value: Uint8Array.of(0xff, 0) },
      {
        ask: {},
        reply: {
          revision: 3,
          entries: [
            { key: 'B', value: '/wA=', version: 1, mod_revision: 3, checksum: 'crc32c:52825351' },
            {
              key: 'a',
              namespace: 'default',
              content_type: 'x/y',
              tags: { team: 'a b' },
              version: 1,
              create_revision: 2,
              mod_revision: 2,
              created_at: '2026-01-02T03:04:05.678Z',
              updated_at: '2026-01-02T03:04:05.678Z',
              expires_at: '2026-01-02T03:05:05.678Z',
            },
            { key: 'é', value: 'later' },
          ],
        },
      },
    ],
    'a time means the last revision at or before it': [
      ...puts('a', 'b'),
      { passMs: 1_000 },
      { delete: 'a' },
      { passMs: 1_000 },
      {
        ask: { time: '2026-01-02T03:04:06.677Z' },
        reply: { revision: 2, entries: keys('a', 'b') },
      },
      {
        ask: { time: '2026-01-02T04:04:06.678+01:00' },
        reply: { revision: 3, entries: keys('b') },
      },
      { ask: { time: '2026-01-02T03:04:05.677Z' }, reply: 'REVISION_COMPACTED' },
      { ask: { time: '2026-01-02T03:04:06Z', revision: 2 }, reply: 'INVALID_ARGUMENT' },
    ],
    'a large value is left out, and has its size': [
      { put: 'a', value: LARGE, tags: { team: 'x' } },
      { put: 'b', value: 'small' },
      {
        ask: {},
        reply: {
          revision: 2,
          entries: [
            {
              key: 'a',
              omitted_bytes: LARGE.length,
              content_type: 'text/plain',
              version: 1,
              mod_revision: 1,
              tags: { team: 'x' },
              checksum: LARGE_CHECKSUM,
            },
            { key: 'b', value: 'small' },
          ],
        },
      },
    ],
    'a key tells the lease with which it ends': [
      { grantMs: 10_000 },
      { put: 'a', lease: FIRST_LEASE },
      { ask: {}, reply: { entries: [{ key: 'a', lease: FIRST_LEASE }] } },
      { passMs: 10_000 },
      { ask: {}, reply: { revision: 2 } },
    ],
    'what is removed, has ended or is of another namespace is not there': [
      ...puts('a', 'b'),
      { put: 'c', ttlMs: 1_000 },
      { put: 'd', namespace: 'other' },
      { delete: 'a' },
      { passMs: 1_001 },
      { ask: {}, reply: { entries: keys('b') } },
      { ask: { namespace: 'other' }, reply: { entries: keys('d') } },
      { ask: { namespace: 'none' }, reply: {} },
    ],
    'a prefix, a start and an end': [
      ...puts('a', 'a/1', 'a/2', 'a/3', 'b'),
      { ask: { prefix: 'a/' }, reply: { entries: keys('a/1', 'a/2', 'a/3') } },
      { ask: { prefix: 'a/', start: 'a/2' }, reply: { entries: keys('a/2', 'a/3') } },
      { ask: { start: 'a/1', end: 'a/3' }, reply: { entries: keys('a/1', 'a/2') } },
      { ask: { start: 'b', end: 'a' }, reply: { revision: 5 } },
      { ask: { reverse: true, end: 'b' }, reply: { entries: keys('a/3', 'a/2', 'a/1', 'a') } },
    ],
    'pages show one revision, whatever is written meanwhile': [
      ...puts('a', 'b', 'c', 'd', 'e'),
      { ask: { limit: 2 }, reply: { entries: keys('a', 'b'), revision: 5 } },
      { put: 'bb' },
      { delete: 'c' },
      {
        ask: (before) => ({ limit: 2, cursor: CURSOR(before) }),
        reply: { entries: keys('c', 'd'), revision: 5 },
      },
      {
        ask: (before) => ({ limit: 2, cursor: CURSOR(before) }),
        reply: { entries: keys('e'), revision: 5 },
      },
      { ask: { reverse: true, limit: 3 }, reply: { entries: keys('e', 'd', 'bb'), revision: 7 } },
      {
        ask: (before) => ({ reverse: true, limit: 3, cursor: CURSOR(before) }),
        reply: { entries: keys('b', 'a'), revision: 7 },
      },
    ],
    'a cursor of another listing is none': [
      ...puts('a', 'b', 'c'),
      { ask: { limit: 1, prefix: '' }, reply: { entries: keys('a') } },
      { ask: (before) => ({ cursor: CURSOR(before), prefix: 'a' }), reply: 'CURSOR_INVALID' },
      { ask: { limit: 1 }, reply: { entries: keys('a') } },
      { ask: (before) => ({ cursor: CURSOR(before), namespace: 'x' }), reply: 'CURSOR_INVALID' },
      { ask: { limit: 1 }, reply: { entries: keys('a') } },
      { ask: (before) => ({ cursor: `${CURSOR(before)}AA` }), reply: 'CURSOR_INVALID' },
      { ask: { cursor: 'x' }, reply: 'CURSOR_INVALID' },
      { ask: { cursor: 'é' }, reply: 'CURSOR_INVALID' },
    ],
    'keys alone, and their number': [
      ...puts('a', 'b', 'a'),
      {
        ask: { keys_only: true },
        reply: {
          entries: [
            { key: 'a', version: 2, mod_revision: 3 },
            { key: 'b', version: 1, mod_revision: 2 },
          ],
        },
      },
      { ask: { count_only: true, limit: 1 }, reply: { count: 2, revision: 3 } },
      { ask: { count_only: true, prefix: 'b' }, reply: { count: 1 } },
      { ask: { count_only: true, keys_only: true }, reply: 'INVALID_ARGUMENT' },
    ],
    'every Nth key splits a range, at one revision': [
      ...puts('a', 'b', 'c', 'd', 'e', 'f', 'g'),
      { ask: { keys_only: true, every: 3 }, reply: { entries: keys('a', 'd', 'g'), revision: 7 } },
      { ask: { keys_only: true, every: 4, start: 'b' }, reply: { entries: keys('b', 'f') } },
      { ask: { keys_only: true, every: 5, reverse: true }, reply: { entries: keys('g', 'b') } },
      { ask: { keys_only: true, every: 2, prefix: 'x' }, reply: { revision: 7 } },
      { ask: { keys_only: true, every: 2, limit: 2 }, reply: { entries: keys('a', 'c') } },
      { delete: 'd' },
      {
        ask: (before) => ({ keys_only: true, every: 2, cursor: CURSOR(before) }),
        reply: { entries: keys('e', 'g'), revision: 7 },
      },
      { ask: { keys_only: true, every: 2, limit: 1 }, reply: { entries: keys('a') } },
      {
        ask: (before) => ({ keys_only: true, every: 3, cursor: CURSOR(before) }),
        reply: 'CURSOR_INVALID',
      },
      { ask: { every: 2 }, reply: 'INVALID_ARGUMENT', says: /keys_only|a selection of only id/ },
      { ask: { every: 2, count_only: true }, reply: 'INVALID_ARGUMENT' },
      { ask: { keys_only: true, every: 2, delimiter: '/' }, reply: 'INVALID_ARGUMENT' },
    ],
    'a delimiter folds what is below it': [
      ...puts('a', 'd/1', 'd/2/3', 'd/4', 'e/1'),
      { ask: { delimiter: '/' }, reply: { entries: keys('a'), prefixes: ['d/', 'e/'] } },
      {
        ask: { delimiter: '/', prefix: 'd/' },
        reply: { entries: keys('d/1', 'd/4'), prefixes: ['d/2/'] },
      },
    ],
    'the past': [
      ...puts('a', 'b'),
      { delete: 'a' },
      { ask: { revision: 1 }, reply: { entries: keys('a'), revision: 1 } },
      { ask: { revision: 9 }, reply: 'INVALID_ARGUMENT' },
      { ask: { consistency: 'SESSION', min_revision: 2 }, reply: { entries: keys('b') } },
      { ask: { consistency: 'SESSION' }, reply: 'INVALID_ARGUMENT' },
    ],
    'the past that was dropped': [
      ...puts('a', 'b', 'c'),
      { ask: { limit: 1 }, reply: { entries: keys('a') } },
      { put: 'd' },
      { compact: true },
      {
        ask: (before) => ({ limit: 1, cursor: CURSOR(before) }),
        reply: 'REVISION_COMPACTED',
        says: /oldest .* 4/,
      },
      { ask: { revision: 3 }, reply: 'REVISION_COMPACTED', says: /oldest .* 4/ },
      { ask: { revision: 3, count_only: true }, reply: 'REVISION_COMPACTED' },
      { ask: { revision: 4 }, reply: { entries: keys('a', 'b', 'c', 'd') } },
    ],
    'a page has at most 1,000 entries and 4 MiB': [
      ...Array.from({ length: 120 }, (_, i): Step => ({ put: `k${1000 + i}` })),
      {
        ask: {},
        reply: { entries: keys(...Array.from({ length: 100 }, (_, i) => `k${1000 + i}`)) },
      },
      { ask: { limit: 1001 }, reply: 'INVALID_ARGUMENT' },
      ...Array.from({ length: 15 }, (_, i): Step => ({
        put: `v${10 + i}`,
        value: 'x'.repeat(320_000),
      })),
      {
        ask: { prefix: 'v', limit: 1000 },
        reply: { entries: keys(...Array.from({ length: 12 }, (_, i) => `v${10 + i}`)) },
      },
      {
        ask: (before) => ({ prefix: 'v', cursor: CURSOR(before) }),
        reply: { entries: keys('v22', 'v23', 'v24') },
      },
    ],
    'bad input has one code': [
      { ask: { namespace: 'No' }, reply: 'INVALID_ARGUMENT' },
      { ask: { prefix: 'p'.repeat(1025) }, reply: 'INVALID_ARGUMENT' },
      { ask: { revision: 2 ** 53 }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};
