/** The rejection returned by a store that does not accept writes. */
import type { Revision } from '@kvstore/std';
import { RejectCode, type Rejected, rejected } from './outcome.ts';

const ROLES = {
  demoted: 'this store was demoted',
  standby: 'this store is a standby',
  edge: 'this store is an edge',
} as const;

export function rejectedAsNotPrimary(revision: Revision, role: keyof typeof ROLES): Rejected {
  return rejected(RejectCode.notPrimary, revision, `${ROLES[role]}, and takes no writes`);
}
