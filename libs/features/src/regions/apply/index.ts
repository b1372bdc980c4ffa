/** What apps and tests use of the state of regions. */
export { encodeActiveParts } from './active/parts.ts';
