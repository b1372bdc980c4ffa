/** sinks: the feed of changes, and its delivery to receivers outside the store. */
export { configuredDestinations } from './destinations/configured.ts';
