/**
 * The indexes feature of the state machine: builds indexes, keeps their rows in sync with the keys,
 * and answers index queries. In the names of the hooks, "derived" refers to the data that a feature
 * derives from a key: here, its index rows.
 */
import type { ApplyFeature } from '@kvstore/state-machine';
import { FirstTerms } from './first-terms.ts';
import { indexKind } from './index-kind.ts';
import { refusedByIndex } from './index-refusals.ts';
import { stepIndexes } from './index-steps.ts';
import { IndexTable } from './index-table.ts';
import { removalWork, updateWork } from './index-work.ts';
import { indexStatesOf } from './indexed-key.ts';
import { runIndexChanges, runIndexTerms } from './live-reads.ts';
import { runIndexQuery } from './run-query.ts';

export const indexes: ApplyFeature = {
  definitionKinds: [indexKind],
  open(keyspace, store) {
    const table = new IndexTable(store, keyspace.definitions, keyspace.work);
    const source = { store, firstTerms: new FirstTerms() };
    return {
      tables: [table],
      queries: {
        index: (query, { at, slice, writer }) =>
          runIndexQuery(source, table.find(query.namespace, query.name), query, at, slice, writer),
        'index-changes': (query, run) =>
          runIndexChanges({ store, surveys: keyspace.rangeSurveys }, table, query, run),
        'index-terms': (query, run) => runIndexTerms(store, table, query, run),
      },
      beginEntry(hasCommands, pause) {
        // Builds and drops of indexes advance by one step in each entry without commands.
        if (!hasCommands) stepIndexes(keyspace, pause);
      },
      flush: () => table.flush(),
      hasWork: (pause) => table.hasWork(pause),
      // A standby may be promoted while it is still building indexes that were already ready in the
      // former primary. These builds are marked as "inherited", so that a copied key that violates
      // the index does not fail the build.
      promoted: () => table.inheritBuilds(),
      refuseValues: (changes, shouldNameOperation) =>
        keyspace.work.runInterruptibly(() =>
          refusedByIndex(keyspace, changes, shouldNameOperation),
        ),
      derivedWork: updateWork,
      derivedRemovalWork: removalWork,
      lookUpDerived: (namespace, key, live, readRecord) =>
        table.lookUp(namespace, key, live, readRecord),
      // `indexStatesOf` returns what `lookUpDerived` found: the key's state in each of its indexes.
      updateDerived: (loadedKey, revision, content) =>
        table.updateRows(indexStatesOf(loadedKey), loadedKey.key, revision, content),
    };
  },
};
