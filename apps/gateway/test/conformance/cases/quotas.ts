import { LARGE, type OperationCases } from '../case.ts';

const ONE = { answer: 'quota', isInGraphql: false } as const;
const namespace = 'shop';

export const quotaSet: OperationCases = {
  method: 'QuotaSet',
  route: 'PUT /api/v1/admin/quotas/{namespace}',
  ...ONE,
  cases: {
    'it answers with the usage, and changes only the limits that it names': [
      { put: 'a', value: '123', namespace },
      { put: 'elsewhere' },
      {
        ask: { namespace, keys: 10, bytes: 16 },
        reply: {
          quota: { namespace, keys: 10, bytes: 16, used_keys: 1, used_bytes: 4, used_percent: 25 },
        },
      },
      { ask: { namespace, keys: 20 }, reply: { quota: { keys: 20, bytes: 16, used_percent: 25 } } },
      { ask: { namespace, clear: ['bytes'] }, reply: { quota: { keys: 20, used_percent: 5 } } },
      {
        ask: { namespace, clear: ['keys'] },
        reply: { quota: { warning: expect.stringContaining('no longer exists') as string } },
      },
    ],
    'a quota below the usage is accepted, and says so': [
      { put: 'a', namespace },
      { put: 'b', namespace },
      {
        ask: { namespace, keys: 1 },
        reply: {
          quota: {
            used_percent: 200,
            warning: expect.stringMatching(
              /above its quota, with 2 of 1 keys.*deletes still work/,
            ) as string,
          },
        },
      },
    ],
    '0 is a limit, and no limit at all is refused': [
      { ask: { namespace, keys: 0 }, reply: { quota: { used_percent: 100 } } },
      { ask: { namespace }, reply: 'INVALID_ARGUMENT', says: /keys or bytes.*list it in clear/ },
      { ask: { namespace, bytes: 2 ** 53 }, reply: 'INVALID_ARGUMENT' },
      { ask: { namespace: 'No', keys: 1 }, reply: 'INVALID_ARGUMENT', says: /namespace/ },
    ],
  },
};

export const quotaGet: OperationCases = {
  method: 'QuotaGet',
  route: 'GET /api/v1/admin/quotas/{namespace}',
  ...ONE,
  cases: {
    'the usage follows writes, deletes and expiry': [
      { ask: { namespace }, reply: 'KEY_NOT_FOUND', says: /shop has no quota/ },
      { quota: { bytes: 500_000 }, namespace },
      { put: 'a', value: LARGE, namespace, ttlMs: 1_000 },
      { put: 'b', value: LARGE, namespace },
      { put: 'c', value: '1', namespace },
      {
        ask: { namespace },
        reply: {
          quota: {
            used_keys: 2,
            used_bytes: 400_003,
            warning: expect.stringContaining('80 %') as string,
          },
        },
      },
      { passMs: 1_000 },
      { ask: { namespace }, reply: { quota: { used_keys: 1, used_bytes: 2 } } },
    ],
  },
};

export const quotaList: OperationCases = {
  method: 'QuotaList',
  route: 'GET /api/v1/admin/quotas',
  isInGraphql: false,
  cases: {
    'they are listed by namespace': [
      { quota: { keys: 5 }, namespace },
      { quota: { bytes: 7 } },
      { quota: { keys: 9 }, each: 'users/', namespace },
      { put: 'a', namespace },
      {
        ask: {},
        reply: {
          quotas: [
            { namespace: 'default', bytes: 7 },
            { namespace, keys: 5, used_keys: 1 },
          ],
        },
      },
    ],
  },
};

export const quotaDelete: OperationCases = {
  method: 'QuotaDelete',
  route: 'DELETE /api/v1/admin/quotas/{namespace}',
  isInGraphql: false,
  cases: {
    'it says that there was one': [
      { quota: { keys: 5 }, namespace },
      { ask: { namespace }, reply: { existed: true } },
      { ask: { namespace: 'No' }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};
