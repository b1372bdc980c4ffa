/** The exports of the sinks feature for apps and tests. */
export { encodeSinkBody, SINK_KIND } from './sink-body.ts';
export { SinkTable } from './sink-table.ts';
