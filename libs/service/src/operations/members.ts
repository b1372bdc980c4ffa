/**
 * The member methods. Each names a wanted state, and returns the members after it was reached.
 * `KvApi` checks the names.
 */
import type { Draft, Members } from '@kvstore/api';
import type { Failure, MemberRequest } from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';
import { membersDocument } from '../status/members-document.ts';
import type { Handler, Handlers, OperationContext } from './operation.ts';

export interface MemberFields {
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

const remove: Handler<'MemberRemove'> = async (request, context) => {
  // Why before: a node that was removed is not asked any more.
  const duties = await context.identity.backups?.();
  const reply = await onNode('remove')(request, context);
  if ('code' in reply || duties === undefined) return reply;
  const { node } = request;
  const able = [duties.node, ...duties.standby].filter((each) => each !== undefined);
  const isLast =
    able.length === 1 && able[0] === node && (duties.node === node || !duties.isRunning);
  if (!isLast) return reply;
  const warning = `${node} made the backups, and no other node stands by: no backups are made from now on. Restart a member with backup_folder or backup_bucket.`;
  return { members: { ...reply.members, warning } };
};

export const memberHandlers = {
  MemberList: asking(() => ({ kind: 'list' })),
  MemberAdd: onNode('add'),
  MemberRemove: remove,
  MemberPromote: onNode('promote'),
  MemberPriority: asking(({ node, priority }) => ({
    kind: 'priority',
    node: node as NodeId,
    priority,
  })),
  LeaderTransfer: onNode('transfer'),
} satisfies Partial<Handlers>;
