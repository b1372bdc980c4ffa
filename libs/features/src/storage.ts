/** The features that a storage process reports on, in the order of their metrics. */
import { indexReports } from './indexes/storage.ts';
import { quotaReports } from './quotas/storage.ts';
import { mirrorReports } from './regions/storage.ts';
import { sinkReports } from './sinks/storage.ts';
import type { StorageFeature } from './storage-feature.ts';

export const STORAGE_FEATURES: readonly StorageFeature[] = [
  indexReports,
  quotaReports,
  sinkReports,
  mirrorReports,
];
