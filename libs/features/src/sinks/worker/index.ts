/** The delivery of changes to receivers outside the store. See ../DESIGN.md. */
export { configuredDestinations } from './destinations/configured.ts';
export { Dispatcher } from './dispatcher.ts';
export { openSinks } from './open-sinks.ts';
