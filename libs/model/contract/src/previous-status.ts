/**
 * Reads the problems from a status that may come from a gateway of 0.7.0, which sends no list.
 * Gateways are upgraded last, so the supervisor and the operator get such a status throughout a
 * roll, and must not take it for a healthy one.
 */
import { type MemberHealth, memberFaults } from './member-faults.ts';
import { type Problem, problem } from './problems.ts';

interface Status {
  readonly problems?: readonly object[];
  readonly groups?: readonly { readonly members?: readonly MemberHealth[] }[];
  readonly warnings?: readonly string[];
}

const INCOMPLETE = 'this list is incomplete, because the gateway runs the previous release';
const REMEDY =
  'Read its other problems in its console, or upgrade it: see `kvstore docs upgrading`.';

export function problemsIn({ problems, groups, warnings = [] }: Status): readonly Problem[] {
  if (problems !== undefined) return problems as readonly Problem[];
  return [
    ...(groups?.[0]?.members ?? []).flatMap(memberFaults),
    problem('upgrade-pending', [INCOMPLETE, ...warnings].join('; '), { remedy: REMEDY }),
  ];
}
