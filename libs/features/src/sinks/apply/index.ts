/** What apps and tests use of sinks. */
export { SinkTable } from './sink-table.ts';
