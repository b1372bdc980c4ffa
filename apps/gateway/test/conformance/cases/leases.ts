import { FIRST_LEASE as lease, type OperationCases } from '../case.ts';

export const leaseGrant: OperationCases = {
  method: 'LeaseGrant',
  route: 'POST /api/v1/leases',
  cases: {
    'each is another one, but for a retry': [
      {
        ask: { ttl_seconds: 10 },
        reply: { lease, ttl_seconds: 10, expires_at: '2026-01-02T03:04:15.678Z' },
      },
      { ask: { ttl_seconds: 86_400, idempotency_key: 'x' }, reply: { lease: lease + 1 } },
      { ask: { ttl_seconds: 86_400, idempotency_key: 'x' }, reply: { lease: lease + 1 } },
      { ask: { ttl_seconds: 9, idempotency_key: 'x' }, reply: 'IDEMPOTENCY_CONFLICT' },
    ],
    'it lives for a second to a day': [
      { ask: { ttl_seconds: 0 }, reply: 'INVALID_ARGUMENT', says: /1 second to 24 hours/ },
      { ask: { ttl_seconds: 86_401 }, reply: 'INVALID_ARGUMENT', says: /1 second to 24 hours/ },
      { ask: { ttl_seconds: 5, namespace: 'A' }, reply: 'INVALID_ARGUMENT' },
    ],
  },
};

export const leaseKeepAlive: OperationCases = {
  method: 'LeaseKeepAlive',
  route: 'POST /api/v1/leases/{lease}/keep-alive',
  cases: {
    'its whole time begins again, until it has ended': [
      { grantMs: 10_000 },
      { passMs: 9_000 },
      {
        ask: { lease },
        reply: { lease, ttl_seconds: 10, expires_at: '2026-01-02T03:04:24.678Z' },
      },
      { passMs: 9_999 },
      { ask: { lease }, reply: { lease } },
      { passMs: 10_000 },
      { ask: { lease }, reply: 'LEASE_NOT_FOUND', says: /may have expired/ },
    ],
    'no lease has the id 0': [{ ask: { lease: 0 }, reply: 'INVALID_ARGUMENT' }],
  },
};

export const leaseGet: OperationCases = {
  method: 'LeaseGet',
  route: 'GET /api/v1/leases/{lease}',
  cases: {
    'it has the keys that end with it': [
      { grantMs: 10_000 },
      { put: 'b', lease },
      { put: 'a/é', lease },
      { put: 'c', lease },
      { put: 'c' },
      {
        ask: { lease },
        reply: {
          lease,
          ttl_seconds: 10,
          expires_at: '2026-01-02T03:04:15.678Z',
          keys: ['a/é', 'b'],
          revision: 4,
        },
      },
      { ask: { lease, namespace: 'other' }, reply: 'LEASE_NOT_FOUND' },
      { passMs: 10_000 },
      { ask: { lease }, reply: 'LEASE_NOT_FOUND' },
    ],
  },
};

export const leaseRevoke: OperationCases = {
  method: 'LeaseRevoke',
  route: 'DELETE /api/v1/leases/{lease}',
  cases: {
    'its keys are deleted in one revision': [
      { grantMs: 10_000 },
      { put: 'a', lease },
      { put: 'b', lease },
      { ask: { lease, idempotency_key: 'x' }, reply: { deleted: 2, revision: 3 } },
      { ask: { lease, idempotency_key: 'x' }, reply: { deleted: 2, revision: 3 } },
      { ask: { lease }, reply: 'LEASE_NOT_FOUND' },
    ],
  },
};
