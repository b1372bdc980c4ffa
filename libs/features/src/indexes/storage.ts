/** What a storage reports about indexes. */
import type { OwnWork } from '@kvstore/contract';
import type { Labels, MetricRegistry } from '@kvstore/metrics';
import type { Replica } from '@kvstore/replica';
import type { StorageFeature } from '../storage-feature.ts';
import { type IndexSummary, IndexTable } from './apply/index-table.ts';

export const indexReports: StorageFeature = { observe: observeIndexes, work: builds };

function builds(replica: Replica): readonly OwnWork[] {
  const building = replica.table(IndexTable).summaries.filter(({ phase }) => phase === 'building');
  return building.map(({ namespace, name }) => ({
    name: `the build of the index ${name} in the namespace ${namespace}`,
    remedy: `\`kvstore index remove ${name} -n ${namespace}\` cancels it.`,
  }));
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
