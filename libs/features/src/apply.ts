/**
 * The features of the state machine. Every replica must have the same list.
 *
 * Invariant: the order never changes, because it decides what is stored. Quota counting runs before
 * index building, and a write is checked against the region's role before it is checked against
 * schemas.
 */
import { type ApplyFeature, DefinitionKinds } from '@kvstore/state-machine';
import { analytics } from './analytics/apply/feature.ts';
import { feed } from './feed/apply/feature.ts';
import { indexes } from './indexes/apply/feature.ts';
import { quotas } from './quotas/apply/feature.ts';
import { regions } from './regions/apply/feature.ts';
import { schemas } from './schemas/apply/feature.ts';

export const APPLY_FEATURES: readonly ApplyFeature[] = [
  quotas,
  indexes,
  feed,
  regions,
  schemas,
  analytics,
];

export const DEFINITION_KINDS = new DefinitionKinds(APPLY_FEATURES);
