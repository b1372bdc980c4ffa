/** The refusal of a write that was validated with outdated schemas. */
import type { WriteResult } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import { type Rejected, RejectCode } from '@kvstore/state-machine';

export interface StaleSchemas {
  readonly kind: 'decided';
  readonly outcome: Rejected;
}

export function hasStaleSchemas(result: WriteResult): result is StaleSchemas {
  if (isFailure(result) || result.outcome.kind !== 'rejected') return false;
  return result.outcome.code === RejectCode.schemasChanged;
}
