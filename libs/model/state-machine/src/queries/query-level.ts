/**
 * The feature level that each query needs. Storages of level 1 support no query frames, and those
 * of later levels may not support every kind.
 */
import { ACTIVE_LEVEL } from '../formats/active-state.ts';
import { COMPACTION_MARKS_LEVEL, LEASE_LIST_LEVEL, RANGE_OPTIONS_LEVEL } from '../feature-level.ts';
import { FOLDER_QUOTAS_LEVEL } from '../formats/folder-usage-query.ts';
import { levelOfIndexQuery } from '../formats/index-query.ts';
import { LIVE_QUERIES_LEVEL } from '../formats/live-query.ts';
import { MIRRORS_LEVEL } from '../formats/mirror-state.ts';
import { levelOfLeaseId } from '../leases/wide-ids.ts';
import type { Query } from './query.ts';
import { USAGE_LEVEL } from '../formats/usage-query.ts';

const LEVELS: { readonly [Kind in Exclude<Query['kind'], 'lease' | 'index'>]: number } = {
  range: 2,
  history: 2,
  namespaces: 2,
  changes: 3,
  retention: 3,
  chunk: 5,
  access: 7,
  definitions: 9,
  mirror: MIRRORS_LEVEL,
  active: ACTIVE_LEVEL,
  usage: USAGE_LEVEL,
  'folder-usage': FOLDER_QUOTAS_LEVEL,
  leases: LEASE_LIST_LEVEL,
  compaction: COMPACTION_MARKS_LEVEL,
  'index-changes': LIVE_QUERIES_LEVEL,
  'index-terms': LIVE_QUERIES_LEVEL,
};

/** The lowest feature level at which every storage can answer the query. */
export function levelOfQuery(query: Query): number {
  // Two range options came later: returning attributes without values, and counting the keys beyond
  // the page.
  if (query.kind === 'range' && (query.give === 'attributes' || query.countsRest === true))
    return RANGE_OPTIONS_LEVEL;
  if (query.kind === 'index') return levelOfIndexQuery(query);
  return query.kind === 'lease' ? levelOfLeaseId(query.lease) : LEVELS[query.kind];
}
