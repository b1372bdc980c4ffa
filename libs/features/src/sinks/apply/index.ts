/** What apps and tests use of sinks. */
export { encodeSinkBody, SINK_KIND } from './sink-body.ts';
export { SinkTable } from './sink-table.ts';
