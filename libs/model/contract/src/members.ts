/**
 * Requests about the members of a running cluster, which a gateway sends to the leader over the
 * control plane, and their answers. Every request describes the desired state, not the steps to
 * reach it. So it is safe to retry, even with another leader.
 */
import { isNodeId, type NodeId } from '@kvstore/std';
import { failure, type Failure } from './errors.ts';

export type MemberRequest =
  /**
   * Lists the members. With `afterNewEntry`, the gateway first appends a no-op entry. Without a new
   * entry, a stuck member of an idle cluster would look up to date.
   */
  | { readonly kind: 'list'; readonly afterNewEntry?: boolean }
  /** Adds a learner, which automatically becomes a voter once its log and storage have caught up. */
  | { readonly kind: 'add'; readonly node: NodeId }
  /** Removes a member. Its id can never be reused. */
  | { readonly kind: 'remove'; readonly node: NodeId }
  /** Makes a learner a voter now, or reports why it is not ready. */
  | { readonly kind: 'promote'; readonly node: NodeId }
  /**
   * Sets a member's priority, from 0 to 2^32 - 1. Leadership moves to the voter with the highest
   * priority, unless that voter is `heldBack`.
   */
  | { readonly kind: 'priority'; readonly node: NodeId; readonly priority: number }
  /** Moves leadership to `node` now. */
  | { readonly kind: 'transfer'; readonly node: NodeId };

export interface MemberQuestion {
  readonly request: MemberRequest;
  /** How long the leader may wait for the request to complete before it replies. */
  readonly waitMs: number;
}

export interface MemberEntry {
  readonly node: NodeId;
  readonly role: 'voter' | 'learner';
  /**
   * `joining` is a learner that will automatically become a voter. `leaving` is a voter that is
   * being removed.
   */
  readonly change: 'joining' | 'leaving' | undefined;
  readonly priority: number;
  /** The member's log is durable and matches the leader's up to this index. */
  readonly matchIndex: number;
  readonly healthy: boolean;
  /** Time until the member takes over leadership, because its priority is higher than the leader's. */
  readonly leadsInMs?: number | undefined;
  /** Why leadership does not move to the member, although its priority is higher than the leader's. */
  readonly heldBack?: HeldBack | undefined;
}

export type HeldBack =
  /** The member does not respond. */
  | 'silent'
  /** The member's log is behind. */
  | 'lags'
  | 'disk-full'
  /** The member is not a voter yet. */
  | 'learner';

export interface MemberList {
  readonly kind: 'members';
  /** Index of the entry that holds this configuration, or 0 for the founding configuration. */
  readonly index: number;
  readonly term: number;
  readonly leader: NodeId | undefined;
  readonly members: readonly MemberEntry[];
}

export type MemberReply =
  /** The requested state is committed. */
  | MemberList
  | { readonly kind: 'not-leader'; readonly leader: NodeId | undefined }
  /** A change was started, but its outcome is unknown. It may still take effect. */
  | { readonly kind: 'unsettled' }
  /** The request started no change. */
  | Failure;

/**
 * The `extra.reason` of a transient refusal. Before the voters change, a majority of the new
 * voters' storages must durably hold all entries that the logs may have compacted away (up to the
 * change point). The storages have been asked to flush, so a retry succeeds once enough of them
 * have done so.
 */
export const STORAGES_BEHIND = 'storages-behind';

export function isStoragesBehind({ code, extra }: Failure): boolean {
  return code === 'CONDITION_FAILED' && extra?.['reason'] === STORAGES_BEHIND;
}

/** A priority is stored as four bytes in a configuration. */
const PRIORITY_MAX = 0xffff_ffff;

/** Validates a request. The gateway and the leader both call this. */
export function checkMemberRequest(request: MemberRequest): Failure | undefined {
  if ('node' in request && !isNodeId(request.node)) {
    return failure('INVALID_ARGUMENT', 'A node name must match [a-z0-9][a-z0-9-]{0,31}.');
  }
  if (request.kind !== 'priority') return undefined;
  const { priority } = request;
  if (Number.isSafeInteger(priority) && priority >= 0 && priority <= PRIORITY_MAX) return undefined;
  return failure('INVALID_ARGUMENT', `A priority must be an integer from 0 to ${PRIORITY_MAX}.`);
}
