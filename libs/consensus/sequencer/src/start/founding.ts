/**
 * Decides whether a disk may found (bootstrap) a cluster or vote in one. A pure function of the
 * other nodes' answers.
 *
 * A node's empty disk may have replaced a disk that took part in the cluster. The votes and
 * acknowledgements of the old disk are then forgotten, which can split the cluster (a bug of
 * RethinkDB 2.2.3). So an empty disk votes only if no other disk ever acknowledged anything under
 * the same node name. Any one of these conditions proves that:
 *
 *   - Every other initial member says that its disk is empty too. They found the cluster together,
 *     and each keeps the list of the founders' disks for ever. Other known nodes are asked as well,
 *     because a cluster can outlive all of its founders' disks.
 *   - A member of a founded cluster lists this disk among the founders: the disk answered while it
 *     was empty, and is joining late.
 *   - A member knows of a committed entry that admitted this disk under the node's name. A name is
 *     added only once, and never again after its removal, so no other disk ever used it.
 *
 * Any other empty disk waits until the missing answers arrive, or until it is added as a member.
 *
 * A disk that already belongs to a cluster normally rejoins without asking. That is safe, because
 * it accepts only decisions of a majority of its own cluster. But a node that was once started
 * alone by mistake has founded a one-node cluster, in which it is the majority by itself. To catch
 * this case, a founder compares the configured nodes with its cluster's founders. If the two sets
 * differ, it first asks the configured nodes which cluster they are in (`decideRejoin`).
 */
import type { MemberHello } from '@kvstore/contract';
import type { NodeId } from '@kvstore/std';

/** The disk id of each founding member. */
export type Founders = Readonly<Record<NodeId, string>>;

/**
 * The decision for an empty disk. `found` (as in "to found a cluster") means that this disk is one
 * of the founders. `reporter` is the node whose answer led to the decision.
 */
export type FoundingDecision =
  | { readonly kind: 'found'; readonly founders: Founders }
  /** This disk was admitted by the log of a cluster that other disks have founded. */
  | { readonly kind: 'admitted'; readonly founders: Founders }
  /** Nodes have not answered yet. */
  | { readonly kind: 'wait'; readonly missing: readonly NodeId[] }
  /** All disks are empty, but `wait_for_init` is set and `kvstore init` is not running. */
  | { readonly kind: 'needs-init' }
  /** The cluster exists and has no member of this name. The node can be added. */
  | { readonly kind: 'not-a-member'; readonly reporter: NodeId }
  /**
   * The cluster has bound this node's name to another disk, or has removed the member of this name
   * (`isRemoved`). The name cannot be used again.
   */
  | { readonly kind: 'name-is-taken'; readonly reporter: NodeId; readonly isRemoved?: true };

/**
 * Decides what the node `self` may do with its empty `disk`. Only the configured nodes (`initial`)
 * can found a cluster. They first need an answer from every node in `required`, which is `initial`
 * plus any other known nodes.
 *
 * `mayFound` is false while founding has to wait for `kvstore init`. It is ignored if an existing
 * member already lists this disk as a founder.
 */
export function decideFounding(
  self: NodeId,
  disk: string,
  initial: readonly NodeId[],
  answers: ReadonlyMap<NodeId, MemberHello>,
  required: readonly NodeId[] = initial,
  mayFound = true,
): FoundingDecision {
  const decisions = [...answers]
    .map(([node, hello]) => decideFromAnswer(self, disk, node, hello))
    .filter((decision) => decision !== undefined);
  // Prefer any other decision to 'not-a-member', which may come from a lagging member that has not
  // learned of this node's admission yet.
  const decided = decisions.find(({ kind }) => kind !== 'not-a-member') ?? decisions[0];
  if (decided !== undefined) return decided;
  // No node that has answered belongs to a cluster, so a new one may have to be founded.
  const missing = required.filter((node) => node !== self && !answers.has(node));
  // A node outside `initial` cannot be a founder, so it waits even if all nodes have answered.
  if (missing.length > 0 || !initial.includes(self)) return { kind: 'wait', missing };
  if (!mayFound) return { kind: 'needs-init' };
  const founders: Record<NodeId, string> = { [self]: disk };
  for (const [node, hello] of answers) {
    if (initial.includes(node)) founders[node] = hello.disk;
  }
  return { kind: 'found', founders };
}

/**
 * Returns the decision that follows from one node's answer, or undefined if that node
 * (`reporter`) belongs to no cluster yet.
 */
function decideFromAnswer(
  self: NodeId,
  disk: string,
  reporter: NodeId,
  { founders, admitted = {}, removed = [] }: MemberHello,
): FoundingDecision | undefined {
  if (founders === undefined) return undefined;
  if (founders[self] === disk) return { kind: 'found', founders };
  if (admitted[self] === disk) return { kind: 'admitted', founders };
  if (removed.includes(self)) return { kind: 'name-is-taken', reporter, isRemoved: true };
  const isTaken = Object.hasOwn(founders, self) || Object.hasOwn(admitted, self);
  return { kind: isTaken ? 'name-is-taken' : 'not-a-member', reporter };
}

export type RejoinDecision =
  | { readonly kind: 'ours' }
  /** Nodes have not answered yet. */
  | { readonly kind: 'wait'; readonly missing: readonly NodeId[] }
  /**
   * Some nodes that answered, including `reporter`, belong to another cluster, and none belongs to
   * this one.
   */
  | { readonly kind: 'foreign'; readonly reporter: NodeId };

/**
 * Decides whether a disk that already belongs to a cluster may take part ('ours'). A disk that was
 * admitted after the founding always may. A founder's disk may do so in any of these cases:
 *   - The configured nodes (`initial`) are exactly the founders of its cluster.
 *   - Another node confirms that it is in the same cluster.
 *   - All other nodes answer that they are in no cluster.
 */
export function decideRejoin(
  self: NodeId,
  ownHello: MemberHello,
  initial: readonly NodeId[],
  answers: ReadonlyMap<NodeId, MemberHello>,
): RejoinDecision {
  const { disk, clusterId, founders = {} } = ownHello;
  const others = initial.filter((node) => node !== self);
  const foundersMatchConfig =
    Object.keys(founders).length === others.length + 1 &&
    others.every((node) => Object.hasOwn(founders, node));
  if (foundersMatchConfig) return { kind: 'ours' };
  // A disk that is not a founder was admitted later, and is not checked. For such a disk, `initial`
  // lists the members at the time of its admission, which need not be the founders.
  if (founders[self] !== disk) return { kind: 'ours' };
  const fromMembers = [...answers].filter(([, hello]) => hello.clusterId !== undefined);
  if (fromMembers.some(([, hello]) => hello.clusterId === clusterId)) return { kind: 'ours' };
  const foreign = fromMembers[0];
  if (foreign !== undefined) return { kind: 'foreign', reporter: foreign[0] };
  const missing = others.filter((node) => !answers.has(node));
  return missing.length === 0 ? { kind: 'ours' } : { kind: 'wait', missing };
}
