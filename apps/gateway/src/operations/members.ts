/**
 * The member methods. Each names a wanted state, and returns the members after it was reached.
 * `KvApi` checks the names.
 */
import type { Draft, Members } from '@kvstore/api';
import type { Failure, MemberRequest } from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';
import { membersDocument } from '../status/members-document.ts';
import type { Handlers, OperationContext } from './operation.ts';

interface MemberFields {
  readonly node: string;
  readonly priority: number;
}

type MemberHandler = (
  request: Partial<MemberFields>,
  context: OperationContext,
) => Promise<{ readonly members: Draft<Members> } | Failure>;

const asking =
  (requestOf: (fields: MemberFields) => MemberRequest): MemberHandler =>
  async ({ node = '', priority = 0 }, { kv, identity, timeoutMs }) => {
    const list = await kv.members(requestOf({ node, priority }), timeoutMs);
    if (list.kind === 'failure') return list;
    return { members: membersDocument(list, await identity.addresses?.()) };
  };

const onNode = (kind: 'add' | 'remove' | 'promote' | 'transfer'): MemberHandler =>
  asking(({ node }) => ({ kind, node: node as NodeId }));

export const memberHandlers = {
  MemberList: asking(() => ({ kind: 'list' })),
  MemberAdd: onNode('add'),
  MemberRemove: onNode('remove'),
  MemberPromote: onNode('promote'),
  MemberPriority: asking(({ node, priority }) => ({
    kind: 'priority',
    node: node as NodeId,
    priority,
  })),
  LeaderTransfer: onNode('transfer'),
} satisfies Partial<Handlers>;
