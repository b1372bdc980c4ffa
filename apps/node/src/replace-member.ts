/**
 * Implements the option `replace_member`: removes the lost member whose place this node has taken.
 *
 * Invariants
 *   1. Nothing is removed before this node is a voter, so the cluster never has fewer copies than
 *      before.
 *   2. A member that answers the leader is not removed.
 *   3. A member is removed only during the run in which this node joined. At a later start, a named
 *      member that is still in the cluster only causes an error in the log.
 *
 * Invariant 3 makes it safe to leave the option set. At a later start, a member that looks lost may
 * only be restarting, or may have swapped addresses with this node.
 */
import { setTimeout as pause } from 'node:timers/promises';
import type { ClusterAdmin } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import { backoffMs, type NodeId } from '@kvstore/std';
import type { JoinOutcome } from './become-member.ts';

export interface Replacement {
  readonly admin: Pick<ClusterAdmin, 'members'>;
  readonly node: NodeId;
  /**
   * The value of `replace_member`: the name of the lost member, or `auto` for the members that used
   * to have this node's address.
   */
  readonly lost: string | undefined;
  /**
   * `joined` if this node became a voter during this run, `member` if it already was one, and
   * `refused` if it was not admitted.
   */
  readonly membership: JoinOutcome;
  /**
   * Returns the names of the members that used to have this node's address. This node learns them
   * when other members dial the address and ask for a different name.
   */
  readonly namesDialedHere: () => Promise<readonly string[]>;
  readonly log: EventLog;
  readonly wait?: (ms: number) => Promise<void>;
}

const AUTO = 'auto';
const REQUEST_TIMEOUT_MS = 10_000;
const RETRY = { pauseMsMin: 250, pauseMsMax: 5_000 };
/** The attempts to remove a member. They take about two minutes. */
const ATTEMPTS_MAX = 28;
/**
 * The attempts to learn the lost member's name from `namesDialedHere`. They take about 8 s, and
 * members dial a lost member at least every 5 s.
 */
const DIAL_WAIT_ATTEMPTS_MAX = 5;
/**
 * The retries while the lost member is still listed as healthy. They give the leader about 4 s to
 * notice that it is gone.
 */
const HEALTHY_ATTEMPTS_MAX = 4;

export async function replaceMember(options: Replacement): Promise<void> {
  const { lost, membership } = options;
  if (lost === undefined || membership === 'refused') return;
  if (lost === AUTO && membership !== 'joined') return;
  // At a later start, a named member is only looked up, to log an error if it is still a member.
  const lostMembers = lost === AUTO ? await formerMembers(options) : [lost];
  for (const member of lostMembers) {
    await removeLostMember(member as NodeId, options);
  }
}

async function formerMembers({
  namesDialedHere,
  wait = waitUnref,
}: Replacement): Promise<readonly string[]> {
  for (let attempts = 0; ; attempts++) {
    const names = await namesDialedHere();
    if (names.length > 0 || attempts >= DIAL_WAIT_ATTEMPTS_MAX) return names;
    await wait(backoffMs(RETRY, attempts));
  }
}

/**
 * Removes the member `lost`, and retries failed requests. Logs an error instead if this node joined
 * at an earlier start, if the member stays healthy, or if the attempts run out. Unlike
 * `options.lost`, which may be `auto`, `lost` is always a node name.
 */
async function removeLostMember(lost: NodeId, options: Replacement): Promise<void> {
  const { admin, node, membership, log, wait = waitUnref } = options;
  const logNotReplaced = (cause: string): void =>
    log.event('error', `${lost} is not replaced`, {
      cause,
      remedy: `correct replace_member; kvstore member list shows the members, and kvstore member remove removes one`,
    });
  let lastFailure = '';
  for (let attempts = 0; attempts < ATTEMPTS_MAX; attempts++) {
    if (attempts > 0) await wait(backoffMs(RETRY, attempts - 1));
    const list = await admin.members({ kind: 'list' }, REQUEST_TIMEOUT_MS);
    if (isFailure(list)) {
      lastFailure = list.detail;
      continue;
    }
    const member = list.members.find((each) => each.node === lost);
    if (member === undefined) {
      // A missing member is normal if an earlier start or an earlier attempt has removed it. On the
      // very first look, the name in the option may be wrong.
      const isFirstLook = membership === 'joined' && attempts === 0;
      const isNamedByOption = options.lost === lost;
      if (isFirstLook && isNamedByOption) {
        log.event('warn', `replace_member has no effect: ${lost} is not a member`, {
          remedy: 'none if it was removed before; otherwise see kvstore member list for its name',
        });
      }
      return;
    }
    if (membership !== 'joined') return logNotReplaced('this node joined at an earlier start');
    if (member.healthy || lost === node) {
      if (attempts < HEALTHY_ATTEMPTS_MAX) continue;
      return logNotReplaced('it is still running and responding to the leader');
    }
    const removed = await admin.members({ kind: 'remove', node: lost }, REQUEST_TIMEOUT_MS);
    if (!isFailure(removed)) {
      return log.event('info', `${node} has replaced ${lost}, which is removed from the cluster`);
    }
    lastFailure = removed.detail;
  }
  logNotReplaced(lastFailure);
}

function waitUnref(ms: number): Promise<void> {
  return pause(ms, undefined, { ref: false });
}
