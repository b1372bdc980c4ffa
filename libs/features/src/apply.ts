/**
 * The features of the state machine. Every replica must have the same list.
 *
 * Invariant: the order never changes, because it decides what is stored. Quotas count before indexes
 * build, and a region's role refuses a write before its schemas do.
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
