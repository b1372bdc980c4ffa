/** The rejection returned by a store that does not accept writes. */
import { type Keyspace, RejectCode, type Rejected, rejected } from '@kvstore/state-machine';

const ROLES = {
  demoted: 'this store was demoted',
  standby: 'this store is a standby',
  edge: 'this store is an edge',
} as const;

export function notPrimary({ revision }: Keyspace, role: keyof typeof ROLES): Rejected {
  return rejected(RejectCode.notPrimary, revision, `${ROLES[role]}, and takes no writes`);
}
