/** The seeded bugs of the simulator, and why two numbers of the list are not seeded. */
import { DISK_MUTANTS } from './disk-mutants.ts';
import { LEASE_MUTANTS } from './lease-mutants.ts';
import { MEMBERSHIP_MUTANTS } from './membership-mutants.ts';
import type { Mutant } from './mutant.ts';
import { CONTROLS, RAFT_MUTANTS } from './raft-mutants.ts';
import { ROUND_MUTANTS } from './round-mutants.ts';
import { SERVICE_MUTANTS } from './service-mutants.ts';
import { TERM_QUERY_MUTANTS } from './term-query-mutants.ts';

export { CONTROLS };
export const MUTANTS: readonly Mutant[] = [
  ...RAFT_MUTANTS,
  ...MEMBERSHIP_MUTANTS,
  ...DISK_MUTANTS,
  ...SERVICE_MUTANTS,
  ...LEASE_MUTANTS,
  ...ROUND_MUTANTS,
  ...TERM_QUERY_MUTANTS,
];

export const NOT_YET: Readonly<Record<string, string>> = {
  M23: 'a base is sent only to logs that lack it (libs/consensus/raft/DESIGN.md); I26 would see it, and scripts there do',
  M27: 'the same change as M7; a single voter is simulated too',
};
