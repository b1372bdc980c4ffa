import type { OperationCases } from '../case.ts';

const T = Date.UTC(2026, 0, 2);
const sample = (ms: number, value: number) => ({ time_ms: T + ms, value });
const name = 'room/1';
const one = [sample(0, 1.5)];
const keeping = [{ time_ms: T, value: 1, keep_others: true }];
const WHOLE_MINUTE = Date.UTC(1970, 0, 21);
const warning =
  'The time 1728000000 is read as milliseconds, which is 1970-01-21T00:00:00.000Z. If it is seconds, multiply it by 1000.';

export const seriesAppend: OperationCases = {
  method: 'SeriesAppend',
  route: 'POST /api/v1/series/{name}',
  cases: {
    'samples of several hours take one revision, and a retry takes none': [
      { ask: { name, samples: [...one, sample(7_200_000, -2)] }, reply: { revision: 1 } },
      { ask: { name, samples: one, idempotency_key: 'k' }, reply: { revision: 2 } },
      { ask: { name, samples: one, idempotency_key: 'k' }, reply: { revision: 2 } },
      {
        ask: { name, samples: [sample(0, 2)], idempotency_key: 'k' },
        reply: 'IDEMPOTENCY_CONFLICT',
      },
    ],
    'samples that keep others have a block of their own, unless they are a retry': [
      { quota: { keys: 1 } },
      {
        ask: { name, samples: keeping, idempotency_key: 'k' },
        reply: { revision: 1, kept_others: true },
      },
      { ask: { name, samples: keeping, idempotency_key: 'k' }, reply: { revision: 1 } },
      { ask: { name, samples: keeping }, reply: 'QUOTA_EXCEEDED' },
    ],
    'a time in seconds is refused, and one that may be meant gets a warning': [
      {
        ask: { name, samples: [...one, { time_ms: T / 1_000, value: 1 }] },
        reply: 'INVALID_ARGUMENT',
      },
      {
        ask: { name, samples: [...one, { time_ms: WHOLE_MINUTE, value: 1 }] },
        reply: { revision: 1, warning },
      },
    ],
    'a quota counts blocks': [
      { quota: { keys: 1 } },
      { ask: { name, samples: [...one, sample(7_200_000, 2)] }, reply: 'QUOTA_EXCEEDED' },
      { ask: { name, samples: [...one, sample(1, 2)] }, reply: { revision: 1 } },
    ],
    'blocks are not JSON, so a schema for their prefix refuses them': [
      { schema: { type: 'object' }, prefix: 'room/' },
      {
        ask: { name, samples: one },
        reply: 'SCHEMA_VIOLATION',
        says: /covers the series "room\/1"/,
      },
      { ask: { name: 'rooms', samples: one }, reply: { revision: 1 } },
    ],
    'so does an index of JSON fields': [
      { index: 'rooms', prefix: 'room/', fields: ['/floor'] },
      { ask: { name, samples: one }, reply: 'INVALID_ARGUMENT', says: /JSON/ },
    ],
    'what cannot be': [
      { ask: { name, samples: [] }, reply: 'INVALID_ARGUMENT', says: /1 to 10000/ },
      { ask: { name, samples: [{ time_ms: 0, value: 1 }] }, reply: 'INVALID_ARGUMENT' },
      {
        ask: { name, samples: [{ time_ms: T * 1_000, value: 1 }] },
        reply: 'INVALID_ARGUMENT',
        says: /milliseconds/,
      },
      {
        ask: { name, samples: [1, 2].map((value) => ({ time_ms: T, value, keep_others: true })) },
        reply: 'INVALID_ARGUMENT',
        says: /separate appends/,
      },
      { ask: { name, samples: one, retention_seconds: -1 }, reply: 'INVALID_ARGUMENT' },
      { ask: { name: 'a/@samples', samples: one }, reply: 'INVALID_ARGUMENT' },
      { ask: { name: 'x'.repeat(257), samples: one }, reply: 'INVALID_ARGUMENT' },
      {
        ask: { name, samples: Array.from({ length: 501 }, (_, i) => sample(i * 3_600_000, 1)) },
        reply: 'INVALID_ARGUMENT',
        says: /501 different hours/,
      },
    ],
  },
};

export const seriesGet: OperationCases = {
  method: 'SeriesGet',
  route: 'GET /api/v1/series/{name}',
  cases: {
    'a bound in seconds is refused, and one that may be meant gets a warning': [
      { ask: { name, to: String(WHOLE_MINUTE) }, reply: { warning } },
      { ask: { name, to: String(T / 1_000) }, reply: 'INVALID_ARGUMENT' },
    ],
    'a late sample is counted in its bucket, and pages go on': [
      { series: name, samples: [sample(1_000, 1), sample(61_000, 4), sample(62_000, 0.5)] },
      { series: name, samples: [sample(0, 2)] },
      { ask: { name, step: '1m' }, reply: { samples: [sample(0, 1.5), sample(60_000, 2.25)] } },
      {
        ask: {
          name,
          step: '1h',
          aggregate: 'MAX',
          from: '2026-01-02T01:00+01:00',
          to: `${T + 61_000}`,
        },
        reply: { samples: [sample(0, 2)], revision: 2 },
      },
      {
        ask: { name, limit: 3 },
        reply: { samples: [sample(0, 2), sample(1_000, 1), sample(61_000, 4)] },
      },
      {
        ask: ({ next_cursor: cursor }) => ({ name, cursor }),
        reply: { samples: [sample(62_000, 0.5)] },
      },
      { ask: { name, reverse: true, limit: 1 }, reply: { samples: [sample(62_000, 0.5)] } },
      { ask: ({ next_cursor: cursor }) => ({ name, cursor }), reply: 'CURSOR_INVALID' },
      { ask: { name, revision: 1, limit: 1 }, reply: { samples: [sample(1_000, 1)] } },
    ],
    'what cannot be': [
      { ask: { name, aggregate: 'SUM' }, reply: 'INVALID_ARGUMENT', says: /needs a step/ },
      { ask: { name, step: '0s' }, reply: 'INVALID_ARGUMENT' },
      { ask: { name, from: '2026-01-02T00:00' }, reply: 'INVALID_ARGUMENT', says: /time zone/ },
      { ask: { name, from: '5', to: '5' }, reply: 'INVALID_ARGUMENT' },
      { ask: { name, limit: 10_001 }, reply: 'INVALID_ARGUMENT' },
      { ask: { name, cursor: 'abc' }, reply: 'CURSOR_INVALID' },
      { put: `${name}/@samples/notes`, value: 'text' },
      {
        ask: { name },
        reply: 'CONDITION_FAILED',
        reason: 'series-damaged',
        says: /@samples\/notes/,
      },
    ],
  },
};

export const seriesDelete: OperationCases = {
  method: 'SeriesDelete',
  route: 'DELETE /api/v1/series/{name}',
  cases: {
    'a range within a block takes one revision, and leaves the other samples': [
      { series: name, samples: [sample(0, 1), sample(1, 2), sample(2, 3)] },
      { ask: { name, from: `${T + 1}`, to: `${T + 2}` }, reply: { deleted: 1, revision: 2 } },
      { ask: { name, to: '2026-01-02T00:00Z' }, reply: { revision: 2 } },
      { ask: { name, to: `${T / 1_000}` }, reply: { revision: 2 } },
      { ask: { name, from: '0' }, reply: { deleted: 2, revision: 3 } },
    ],
    'a range that is missing, empty or a short number is refused': [
      { ask: { name }, reply: 'INVALID_ARGUMENT', says: /from or to is required/ },
      { ask: { name, from: `${T}`, to: `${T}` }, reply: 'INVALID_ARGUMENT' },
      { ask: { name, from: `${T}`, to: '' }, reply: 'INVALID_ARGUMENT', says: /is empty/ },
      { ask: { name, from: '2027' }, reply: 'INVALID_ARGUMENT', says: /or a date/ },
      { ask: { name, to: '20200101000000' }, reply: 'INVALID_ARGUMENT', says: /or a date/ },
      { ask: { name, from: '2026122302' }, reply: 'INVALID_ARGUMENT', says: /or a date/ },
    ],
  },
};
