/**
 * The sinks feature of the state machine: sink cursors keep history from being compacted, and all
 * sinks pause if the history is dropped.
 */
import type { ApplyFeature } from '@kvstore/state-machine';
import { sinkKind } from './sink-kind.ts';
import { SinkTable } from './sink-table.ts';

export const feed: ApplyFeature = {
  definitionKinds: [sinkKind],
  open(keyspace) {
    const table = new SinkTable(keyspace);
    return {
      tables: [table],
      heldRevisions: () => table.heldRevisions(),
      historyDropped: () => table.pauseAll(),
    };
  },
};
