/** What a storage reports about indexes. */
import type { OwnWork } from '@kvstore/contract';
import type { Labels, MetricRegistry } from '@kvstore/metrics';
import type { Replica } from '@kvstore/replica';
import { plural } from '@kvstore/std';
import type { StorageFeature } from '../storage-feature.ts';
import { type IndexSummary, IndexTable } from './apply/index-table.ts';

export const indexReports: StorageFeature = {
  observe: observeIndexes,
  work: (replica) => workOf(replica.table(IndexTable)),
  removalHistoryBytes: (replica) =>
    replica.table(IndexTable).dropHistory.bytesAt(replica.status().history?.oldest ?? 0),
};

const DROP: OwnWork = {
  name: 'the removal of the rows of an index',
  remedy: 'It leaves room for deletes, and continues after each `kvstore compact`.',
};

function workOf({ summaries, nextToDrop }: IndexTable): readonly OwnWork[] {
  const builds = summaries
    .filter(({ phase }) => phase === 'building')
    .map(({ namespace, name, rows }) => ({
      name: `the build of the index ${name} in the namespace ${namespace}`,
      remedy: `\`kvstore index remove ${name} -n ${namespace}\` cancels it, and removes the rows of the ${plural(rows, 'key')} that it has indexed.`,
    }));
  return nextToDrop === undefined ? builds : [...builds, DROP];
}

function observeIndexes(metrics: MetricRegistry, replica: Replica, labels: Labels): void {
  const observe = (
    name: string,
    help: string,
    read: (of: IndexSummary) => number | boolean,
  ): void =>
    metrics.observe('gauge', `kvstore_storage_index_${name}`, help, () =>
      replica.table(IndexTable).summaries.map((index) => ({
        value: Number(read(index)),
        labels: { ...labels, kv_namespace: index.namespace, index: index.name },
      })),
    );
  observe('keys', 'Number of keys in the index.', ({ rows }) => rows);
  observe('building', '1 while an index is being built.', ({ phase }) => phase === 'building');
  observe('failed', '1 if the build of an index has failed.', ({ phase }) => phase === 'failed');
}
