/** What tests outside the feature use of it. */
export { encodeActiveParts } from './active/parts.ts';
