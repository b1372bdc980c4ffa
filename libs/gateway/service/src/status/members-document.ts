/**
 * Converts the member list to the document that REST and gRPC return. A null field is left unset in
 * protobuf.
 */
import type { MemberList, MembersDocument } from '@kvstore/contract';
import type { NodeAddresses } from './cluster-status.ts';

export function membersDocument(
  { index, term, leader, members }: MemberList,
  addresses: NodeAddresses | undefined,
): MembersDocument {
  return {
    term,
    leader: leader ?? null,
    configuration_index: index,
    members: members.map(({ leadsInMs, heldBack, ...member }) => ({
      node: member.node,
      role: member.role,
      change: member.change ?? null,
      priority: member.priority,
      match_index: member.matchIndex,
      healthy: member.healthy,
      leads_in_seconds: leadsInMs === undefined ? null : Math.ceil(leadsInMs / 1_000),
      // The reason why leadership does not move to a member whose priority is higher than the
      // leader's.
      held_back: heldBack ?? null,
      address: addresses?.get(member.node) ?? null,
    })),
  };
}
