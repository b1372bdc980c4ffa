/** The exports of the regions feature for other features and tests. */
export { encodeActiveParts } from './active/parts.ts';
export { REVISIONS_APART } from './generations.ts';
export { MirrorTable } from './mirror/mirror-table.ts';
