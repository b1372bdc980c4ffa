/** The features of the public API. The build fails here while a declared operation has no handler. */
import type { ApiFeature, HandlingAll } from '@kvstore/service';
import { analyticsApi } from './analytics/api/feature.ts';
import { indexesApi } from './indexes/api/feature.ts';
import { quotasApi } from './quotas/api/feature.ts';
import { regionsApi } from './regions/api/feature.ts';
import { schemasApi } from './schemas/api/feature.ts';
import { seriesApi } from './series/api/feature.ts';
import { sinksApi } from './sinks/api/feature.ts';

/** In the order of their groups in `/docs`. */
const features = [
  indexesApi,
  schemasApi,
  seriesApi,
  analyticsApi,
  sinksApi,
  quotasApi,
  regionsApi,
] as const;

export const API_FEATURES: readonly ApiFeature[] = features satisfies HandlingAll<typeof features>;
