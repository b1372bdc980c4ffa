/** The exports of the feed for other features, apps and tests. */
export { holdName, isHoldName } from './hold-name.ts';
export { encodeSinkBody, HOLD_MAX, SINK_CLAIM_MS, SINK_KIND, SINKS_LEVEL } from './sink-body.ts';
export { type SinkLag, SinkTable } from './sink-table.ts';
