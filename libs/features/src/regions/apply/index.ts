/** What tests outside the feature use of it. */
export { encodeActiveParts } from './active/parts.ts';
export { REVISIONS_APART } from './generations.ts';
