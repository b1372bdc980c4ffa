import type { OperationCases } from '../case.ts';

const TIME = '2026-01-02T03:04:05.678Z';
const ID = '20260102T030405Z-1';

export const backupList: OperationCases = {
  method: 'BackupList',
  route: 'GET /api/v1/admin/backups',
  answer: 'backups',
  isInGraphql: false,
  cases: {
    'without a backup, the place where they will be': [
      { ask: {}, reply: { backups: { target: '/backups' } } },
    ],
  },
};

export const backup: OperationCases = {
  method: 'Backup',
  route: 'POST /api/v1/admin/backup',
  answer: 'backups',
  isInGraphql: false,
  cases: {
    'each is listed, the newest first': [
      { put: 'a' },
      {
        ask: {},
        reply: { backups: { backups: [{ id: ID, time: TIME, revision: 1, encrypted: true }] } },
      },
      { put: 'a' },
      { ask: {}, reply: { backups: { backups: [{ revision: 2 }, { revision: 1 }] } } },
    ],
  },
};

export const backupVerify: OperationCases = {
  method: 'BackupVerify',
  route: 'POST /api/v1/admin/backups/{id}/verify',
  answer: 'backups',
  isInGraphql: false,
  cases: {
    'what went wrong is in the answer': [
      {
        ask: { id: ID },
        reply: { backups: { trouble: { code: 'NOT_FOUND', message: `there is no ${ID}` } } },
      },
    ],
    'the id is that of a backup': [
      { ask: { id: 'latest' }, reply: 'INVALID_ARGUMENT', says: /"latest"/ },
    ],
  },
};

export const backupVerifyAll: OperationCases = {
  method: 'BackupVerifyAll',
  route: 'POST /api/v1/admin/backups/verify',
  answer: 'backups',
  isInGraphql: false,
  cases: {
    'the answer says that it has begun': [{ ask: {}, reply: { backups: { verifying_all: true } } }],
  },
};

export const restore: OperationCases = {
  method: 'Restore',
  route: 'POST /api/v1/admin/restore',
  answer: 'restore',
  isInGraphql: false,
  cases: {
    'the latest state of everything': [
      {
        ask: {},
        reply: {
          restore: {
            since: TIME,
            phase: 'done',
            done: 3,
            of: 3,
            new_revision: 9,
            keys: 3,
            expired_keys: 2,
            leased_keys: 1,
          },
        },
      },
    ],
    'a time in any zone': [
      {
        ask: { time: '2026-12-23T02:00:00+01:00', from: 'old' },
        reply: { restore: { source: { cluster_id: 'old', time: '2026-12-23T01:00:00.000Z' } } },
      },
    ],
    'one namespace': [
      { ask: { only_namespace: 'x' }, reply: { restore: { source: { cluster: 'x' } } } },
      { ask: { only_namespace: 'No' }, reply: 'INVALID_ARGUMENT', says: /namespace/ },
    ],
    'a prefix is one of the namespace default': [
      {
        ask: { prefix: 'a/', revision: 7 },
        reply: { restore: { source: { cluster: 'default', revision: 7 } } },
      },
    ],
    'keys that are there go only if that is said': [
      { put: 'a' },
      {
        ask: {},
        reply: 'CONDITION_FAILED',
        reason: 'NOT_EMPTY',
        says: /Nothing was changed: there are keys. Say/,
      },
      { ask: { replace: true, all: true }, reply: { restore: { phase: 'done' } } },
    ],
    'to replace everything needs all': [
      { ask: { replace: true }, reply: 'INVALID_ARGUMENT', says: /`all` in a request/ },
      { ask: { all: true, prefix: 'a/' }, reply: 'INVALID_ARGUMENT', says: /cannot be combined/ },
    ],
    'a time without a zone': [
      {
        ask: { time: '2026-12-23T02:00:00' },
        reply: 'INVALID_ARGUMENT',
        says: /has no time zone: write "2026-12-23T02:00:00Z"/,
      },
    ],
    'a time that is none': [
      {
        ask: { time: '2026-02-30T02:00:00Z' },
        reply: 'INVALID_ARGUMENT',
        says: /not a timestamp such/,
      },
      { ask: { time: 'yesterday' }, reply: 'INVALID_ARGUMENT', says: /"yesterday"/ },
    ],
    'a backup or a prefix that there cannot be': [
      { ask: { backup: '../about' }, reply: 'INVALID_ARGUMENT', says: /not a valid backup id/ },
      { ask: { prefix: 'k'.repeat(1_025) }, reply: 'INVALID_ARGUMENT', says: /maximum key length/ },
    ],
    'two points': [
      { ask: { revision: 1, backup: ID }, reply: 'INVALID_ARGUMENT', says: /specify only one/ },
    ],
  },
};

export const restorePreview: OperationCases = {
  method: 'RestorePreview',
  route: 'POST /api/v1/admin/restore/preview',
  answer: 'restore',
  isInGraphql: false,
  cases: {
    'the counts of the changes': [
      {
        ask: { prefix: 'a/', replace: true },
        reply: { restore: { phase: 'done', written_keys: 2, deleted_keys: 1 } },
      },
    ],
    'what a restore would refuse': [
      { put: 'a' },
      { ask: {}, reply: 'CONDITION_FAILED', reason: 'NOT_EMPTY' },
      { ask: { replace: true }, reply: 'INVALID_ARGUMENT', says: /`all` in a request/ },
    ],
  },
};

export const restoreCancel: OperationCases = {
  method: 'RestoreCancel',
  route: 'POST /api/v1/admin/restore/cancel',
  answer: 'backups',
  isInGraphql: false,
  cases: {
    'the mark of an unfinished restore stays until it is accepted': [
      { ask: {}, reply: { backups: { unfinished_restores: ['A restore was not finished.'] } } },
      { ask: { accept: true }, reply: { backups: { target: '/backups' } } },
    ],
  },
};
