/** The features of the public API. The build fails here while a declared operation has no handler. */
import type { ApiFeature, HandlingAll } from '@kvstore/service';
import { analyticsApi } from './analytics/api/feature.ts';
import { indexesApi } from './indexes/api/feature.ts';
import { quotasApi } from './quotas/api/feature.ts';
import { regionsApi } from './regions/api/feature.ts';
import { schemasApi } from './schemas/api/feature.ts';
import { seriesApi } from './series/api/feature.ts';
import { sinksApi } from './sinks/api/feature.ts';

const features = [
  quotasApi,
  indexesApi,
  sinksApi,
  regionsApi,
  schemasApi,
  analyticsApi,
  seriesApi,
] as const;

export const API_FEATURES: readonly ApiFeature[] = features satisfies HandlingAll<typeof features>;
