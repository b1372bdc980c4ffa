/** What a feature adds to the metrics and the status of a storage process. */
import type { OwnWork, StorageStatus } from '@kvstore/contract';
import type { Labels, MetricRegistry } from '@kvstore/metrics';
import type { Replica } from '@kvstore/replica';

export interface StorageFeature {
  observe?(metrics: MetricRegistry, replica: Replica, labels: Labels): void;
  status?(replica: Replica): Partial<StorageStatus>;
  /** The feature's work that writes without a client (ADR 53). */
  work?(replica: Replica): readonly OwnWork[];
  /** The history that the feature's removals in the background have left, and that a compaction would free. */
  removalHistoryBytes?(replica: Replica): number;
}
