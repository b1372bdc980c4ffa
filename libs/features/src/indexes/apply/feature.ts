/**
 * The indexes feature of the state machine: builds indexes, keeps their rows in sync with the keys,
 * and answers index queries.
 */
import type { ApplyFeature } from '@kvstore/state-machine';
import { indexKind } from './index-kind.ts';
import { refusedByIndex } from './index-refusals.ts';
import { stepIndexes } from './index-steps.ts';
import { IndexTable } from './index-table.ts';
import { removalWork, updateWork } from './index-work.ts';
import { indexedOf } from './indexed-key.ts';
import { runIndexChanges, runIndexTerms } from './live-reads.ts';
import { runIndexQuery } from './run-query.ts';

export const indexes: ApplyFeature = {
  definitionKinds: [indexKind],
  open(keyspace, store) {
    const table = new IndexTable(store, keyspace.definitions, keyspace.work);
    return {
      tables: [table],
      queries: {
        index: (query, { at, slice, writer }) =>
          runIndexQuery(store, table.find(query.namespace, query.name), query, at, slice, writer),
        'index-changes': (query, run) => runIndexChanges(store, table, query, run),
        'index-terms': (query, run) => runIndexTerms(store, table, query, run),
      },
      beginEntry(hasCommands) {
        // Builds and drops of indexes advance by one step in each entry without commands.
        if (!hasCommands) stepIndexes(keyspace);
      },
      flush: () => table.flush(),
      hasWork: () => table.hasWork,
      // When a standby is promoted, its unfinished builds are marked as indexes that were already
      // ready in the former primary.
      promoted: () => table.inheritBuilds(),
      refuseValues: (changes, namesOperations) =>
        keyspace.work.runInterruptibly(() => refusedByIndex(keyspace, changes, namesOperations)),
      derivedWork: updateWork,
      derivedRemovalWork: removalWork,
      lookUpDerived: (namespace, key, live) => table.lookUp(namespace, key, live),
      updateDerived: (at, revision, content) =>
        table.updateRows(indexedOf(at), at.key, revision, content),
    };
  },
};
