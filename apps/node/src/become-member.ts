/** Asks the cluster to add this node, and waits until it is a voter. */
import type { ClusterAdmin } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { NodeId } from '@kvstore/std';
import { setTimeout as pause } from 'node:timers/promises';

const REQUEST_TIMEOUT_MS = 10_000;
const PAUSE_MS = 500;
const STARTUP_GRACE_MS = 10_000;

/** `joined` means that the node became a voter during this start, and `member` that it already was one. */
export type JoinOutcome = 'joined' | 'member' | 'refused';

/** Resolves when the node is a voter, or after logging why it was permanently refused. */
export async function becomeMember(
  admin: Pick<ClusterAdmin, 'members' | 'status'>,
  node: NodeId,
  log: EventLog,
): Promise<JoinOutcome> {
  let wasSeenAsNonVoter = false;
  let lastLoggedDetail: string | undefined;
  const beganMs = performance.now();
  for (;;) {
    const list = await admin.members({ kind: 'list' }, REQUEST_TIMEOUT_MS);
    if (isFailure(list)) {
      await pause(PAUSE_MS, undefined, { ref: false });
      continue;
    }
    const role = list.members.find((each) => each.node === node)?.role;
    // Being listed as a voter is not enough. A node that has lost its disk is still listed under
    // its id, but takes no part in Raft. The consensus service logs that case.
    if (role === 'voter' && (await isParticipating(admin, node))) {
      log.event('info', `${node} is a member of the cluster, and votes`);
      return wasSeenAsNonVoter ? 'joined' : 'member';
    }
    if (role !== 'voter') wasSeenAsNonVoter = true;
    if (role === undefined) {
      const addResult = await admin.members({ kind: 'add', node }, REQUEST_TIMEOUT_MS);
      if (isFailure(addResult)) {
        // This refusal is permanent: the node's disk or name has belonged to a member before.
        const isPermanent = addResult.code === 'INVALID_ARGUMENT';
        // Failures are expected while the node's services are still starting.
        const isStartingUp = performance.now() - beganMs < STARTUP_GRACE_MS;
        const isWorthLogging = isPermanent || !isStartingUp;
        if (isWorthLogging && addResult.detail !== lastLoggedDetail) {
          logRefusal(log, node, addResult.detail, isPermanent);
          lastLoggedDetail = addResult.detail;
        }
        if (isPermanent) return 'refused';
      }
    }
    await pause(PAUSE_MS, undefined, { ref: false });
  }
}

/**
 * Whether the node's consensus service reports a cluster id, which it has only once its disk
 * belongs to the cluster.
 */
async function isParticipating(
  admin: Pick<ClusterAdmin, 'status'>,
  node: NodeId,
): Promise<boolean> {
  const nodes = await admin.status(PAUSE_MS);
  return nodes.find((each) => each.node === node)?.consensus?.clusterId !== undefined;
}

function logRefusal(log: EventLog, node: NodeId, cause: string, isPermanent: boolean): void {
  if (!isPermanent) log.event('info', `${node} has not been added yet`, { cause });
  else {
    const remedy = 'keep this data directory, and start a node with another --data-dir and --join';
    log.event('error', `${node} cannot be added`, { cause, remedy });
  }
}
