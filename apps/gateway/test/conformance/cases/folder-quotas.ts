import { LARGE, type OperationCases } from '../case.ts';

const ONE = { answer: 'quota', isInGraphql: false } as const;
const namespace = 'shop';
const prefix = 'users/';
const id = { namespace, prefix };

export const folderQuotaSet: OperationCases = {
  method: 'FolderQuotaSet',
  route: 'PUT /api/v1/admin/folder-quotas/{namespace}',
  ...ONE,
  cases: {
    'it changes only the limits that it names': [
      { ask: { ...id, keys: 10, bytes: 16 }, reply: { quota: { ...id, keys: 10, bytes: 16 } } },
      { ask: { ...id, keys: 5 }, reply: { quota: { ...id, keys: 5, bytes: 16 } } },
    ],
    'it needs a limit, and a prefix that ends with a slash': [
      { ask: id, reply: 'INVALID_ARGUMENT', says: /keys or bytes/ },
      { ask: { namespace, prefix: 'users', keys: 1 }, reply: 'INVALID_ARGUMENT', says: /end with/ },
      {
        ask: { namespace, prefix: `${'ä'.repeat(128)}/`, keys: 1 },
        reply: 'INVALID_ARGUMENT',
        says: /255 bytes/,
      },
      { ask: { namespace, prefix: 'users/*/', keys: 1 }, reply: 'INVALID_ARGUMENT', says: /no \*/ },
      {
        ask: { namespace, prefix: 'u/${sub}/', keys: 1 },
        reply: 'INVALID_ARGUMENT',
        says: /no \*/,
      },
      { ask: { namespace: 'No', prefix, keys: 1 }, reply: 'INVALID_ARGUMENT', says: /namespace/ },
    ],
    'a namespace has at most eight': [
      ...Array.from({ length: 8 }, (_, n) => ({ quota: { keys: 1 }, each: `${n}/`, namespace })),
      { ask: { ...id, keys: 1 }, reply: 'QUOTA_EXCEEDED', says: /at most 8 quotas for folders/ },
      { ask: { namespace, prefix: '0/', keys: 2 }, reply: { quota: { keys: 2 } } },
    ],
  },
};

export const folderQuotaGet: OperationCases = {
  method: 'FolderQuotaGet',
  route: 'GET /api/v1/admin/folder-quotas/{namespace}',
  ...ONE,
  cases: {
    'the usage of a folder has its older keys, its tags and its large values': [
      { ask: id, reply: 'KEY_NOT_FOUND', says: /no quota for the folders below users/ },
      { put: 'users/ann/a', value: '1', tags: { tag: 'ä' }, namespace },
      { quota: { bytes: 500_000 }, each: prefix, namespace },
      { put: 'users/ann/b', value: LARGE, namespace, ttlMs: 1_000 },
      { put: 'users/anna/a', namespace },
      { ask: id, reply: { quota: { ...id, bytes: 500_000 } } },
      {
        ask: { ...id, folder: 'ann' },
        reply: {
          quota: { usage: { folder: 'ann', used_keys: 2, used_bytes: 400_028, used_percent: 80 } },
        },
      },
      { passMs: 1_000 },
      { ask: { ...id, folder: 'ann' }, reply: { quota: { usage: { used_bytes: 17 } } } },
      { ask: { ...id, folder: 'nobody' }, reply: { quota: { usage: { folder: 'nobody' } } } },
      { ask: { ...id, folder: 'users/ann/' }, reply: 'INVALID_ARGUMENT', says: /pass ann/ },
      { ask: { ...id, folder: 'x'.repeat(1_024) }, reply: 'INVALID_ARGUMENT', says: /too long/ },
    ],
  },
};

export const folderQuotaList: OperationCases = {
  method: 'FolderQuotaList',
  route: 'GET /api/v1/admin/folder-quotas',
  isInGraphql: false,
  cases: {
    'they are listed by namespace and prefix, without the quotas of namespaces': [
      { quota: { keys: 5 }, each: prefix, namespace },
      { quota: { keys: 6 }, each: 'orgs/', namespace },
      { quota: { bytes: 7 }, each: prefix },
      { quota: { keys: 8 }, namespace },
      {
        ask: {},
        reply: {
          quotas: [
            { namespace: 'default', prefix, bytes: 7 },
            { namespace, prefix: 'orgs/', keys: 6 },
            { ...id, keys: 5 },
          ],
        },
      },
    ],
  },
};

export const folderQuotaDelete: OperationCases = {
  method: 'FolderQuotaDelete',
  route: 'DELETE /api/v1/admin/folder-quotas/{namespace}',
  isInGraphql: false,
  cases: {
    'it says that there was one': [
      { quota: { keys: 5 }, each: prefix, namespace },
      { ask: id, reply: { existed: true } },
      { ask: { namespace, prefix: 'users' }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};
