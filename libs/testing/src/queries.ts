/** Queries for everything in the namespace `default`, with overrides for single tests. */
import type { ChangesQuery, HistoryQuery, LeaseQuery, RangeQuery } from '@kvstore/state-machine';
import { encodeUtf8, type Revision } from '@kvstore/std';

const NOTHING = new Uint8Array(0);
const BYTES_MAX = 1024 * 1024;

export function range(more: Partial<RangeQuery> = {}): RangeQuery {
  return {
    kind: 'range',
    namespace: 'default',
    prefix: NOTHING,
    from: NOTHING,
    to: undefined,
    reverse: false,
    give: 'entries',
    delimiter: undefined,
    limit: 1000,
    bytesMax: BYTES_MAX,
    at: undefined,
    resumeAt: undefined,
    ...more,
  };
}

/** Changes in all namespaces after a revision. Default: after the current revision. */
export function changes(after?: number, more: Partial<ChangesQuery> = {}): ChangesQuery {
  return {
    kind: 'changes',
    namespace: '',
    from: NOTHING,
    to: undefined,
    at: after === undefined ? undefined : { revision: (after + 1) as Revision, taken: 0 },
    bytesMax: BYTES_MAX,
    ...more,
  };
}

export function history(key: string, more: Partial<HistoryQuery> = {}): HistoryQuery {
  return {
    kind: 'history',
    namespace: 'default',
    key: encodeUtf8(key),
    below: undefined,
    limit: 1000,
    bytesMax: BYTES_MAX,
    ...more,
  };
}

export function lease(id: number): LeaseQuery {
  return { kind: 'lease', namespace: 'default', lease: id, from: NOTHING };
}
