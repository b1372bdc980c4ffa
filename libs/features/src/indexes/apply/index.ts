/** What other libs and tests use of indexes. */
export { INDEX_KIND, indexId, parseField } from './index-definition.ts';
export { decodeIndexState } from './index-state.ts';
export { firstTermWithin } from './match-walk.ts';
export { TermReader } from './terms.ts';
