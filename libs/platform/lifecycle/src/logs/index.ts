/** Structured logging. A separate entry point, so that the command line does not load pino. */
export { logFields } from './log-fields.ts';
export { KvLogger } from './logger.ts';
export type { EventLog, LogFields, LogLevel } from './logger.ts';
export { rarely } from './rarely.ts';
