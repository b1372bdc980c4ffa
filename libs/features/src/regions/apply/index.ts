/** The exports of the regions feature for tests outside it. */
export { encodeActiveParts } from './active/parts.ts';
export { REVISIONS_APART } from './generations.ts';
