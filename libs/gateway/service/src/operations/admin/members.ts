/**
 * The membership operations. Each change requests a desired state, and returns the member list once
 * that state is reached. `MemberList` and `MemberCanStop` only read. `KvApi` validates the node
 * names.
 */
import type { Draft, Members } from '@kvstore/api';
import { type Failure, isFailure, type MemberRequest } from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';
import { membersDocument } from '../../status/members-document.ts';
import type { Handler, Handlers, OperationContext } from '../operation.ts';
import { canStop } from './can-stop.ts';

export interface MemberFields {
  readonly node: string;
  readonly priority: number;
}

type MemberHandler = (
  request: Partial<MemberFields>,
  context: OperationContext,
) => Promise<{ readonly members: Draft<Members> } | Failure>;

const memberHandler =
  (requestOf: (fields: MemberFields) => MemberRequest): MemberHandler =>
  async ({ node = '', priority = 0 }, { kv, gateway, identity, timeoutMs }) => {
    const list = await gateway.waits.forChange(
      kv.members(requestOf({ node, priority }), timeoutMs),
    );
    if (isFailure(list)) return list;
    return { members: membersDocument(list, await identity.addresses?.()) };
  };

const nodeHandler = (kind: 'add' | 'remove' | 'promote' | 'transfer'): MemberHandler =>
  memberHandler(({ node }) => ({ kind, node: node as NodeId }));

/** Removes a member, and adds a warning to the reply if no other node can make backups. */
const remove: Handler<'MemberRemove'> = async (request, context) => {
  // Look up which nodes make backups first, because a removed node can no longer be queried.
  const backupStatus = await context.identity.backups?.();
  const reply = await nodeHandler('remove')(request, context);
  if (isFailure(reply) || backupStatus === undefined) return reply;
  const { node } = request;
  const backupNodes = [backupStatus.node, ...backupStatus.standby].filter(
    (each) => each !== undefined,
  );
  const isOnlyBackupNode = backupNodes.length === 1 && backupNodes[0] === node;
  // The backup service can be running on a node that `backupNodes` lacks: a node of version 0.1 is
  // not named in the status.
  const runsElsewhere = backupStatus.isRunning && backupStatus.node !== node;
  if (!isOnlyBackupNode || runsElsewhere) return reply;
  const warning = `${node} made the backups, and no other node is on standby: no backups are made from now on. Restart a member with backup_folder or backup_bucket.`;
  return { members: { ...reply.members, warning } };
};

export const memberHandlers = {
  MemberList: memberHandler(() => ({ kind: 'list' })),
  MemberCanStop: canStop,
  MemberAdd: nodeHandler('add'),
  MemberRemove: remove,
  MemberPromote: nodeHandler('promote'),
  MemberPriority: memberHandler(({ node, priority }) => ({
    kind: 'priority',
    node: node as NodeId,
    priority,
  })),
  LeaderTransfer: nodeHandler('transfer'),
} satisfies Partial<Handlers>;
