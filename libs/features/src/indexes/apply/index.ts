/** The exports of the indexes feature for other libs and tests. */
export { INDEX_KIND, indexId, parseField } from './index-definition.ts';
export { decodeIndexState } from './index-state.ts';
export { IndexTable } from './index-table.ts';
export { firstTermWithin } from './match-walk.ts';
export { TermReader } from './terms.ts';
