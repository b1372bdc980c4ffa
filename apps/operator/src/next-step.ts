/**
 * The operator's policy: a pure function from an observation to one step.
 *
 * The roster is the operator's stored state. It has one slot per pod, with the node that the pod
 * runs, the phase of any change in progress, and the uid of its volume claim. The changes are:
 *
 *   grow      starting → joining → member
 *   upgrade   member → restarting → member
 *   shrink    member → leaving → retiring
 *   replace   member → leaving → clearing → starting → joining → member
 *
 * `leaving` removes the node from the cluster. `retiring` then deletes its pod, claim and slot.
 * `clearing` deletes the claim and the pod too, but keeps the slot, under a new node name.
 *
 * Planned changes begin one at a time (`beginChange`). Repairs do not wait for them, so several
 * slots can be in a change at once. `repair` makes a node leave that is down and "unwanted": to be
 * replaced, or surplus in a scale-down. `restartFailedPod` deletes a failed pod, without a phase.
 *
 * Invariants
 *   1. A node is removed from the cluster before its pod and its volume claim are given up.
 *   2. A running voter is disrupted only when all others have caught up, and one at a time. The
 *      leader is upgraded last, and transfers leadership first. Removing or restarting a node that
 *      is down does not count as a disruption. The pod of a running member is evicted, never
 *      deleted, so the disruption budget also holds against a drain at the same moment.
 *   3. Without a majority the operator only reports, and keeps a pod for every node.
 *   4. A change is recorded in the roster before it takes effect, and finishes before a new spec
 *      applies. Only two changes can be cancelled: adding a node whose pod has not started, and
 *      removing the only node.
 *   5. A step may be repeated or arrive late: it names a node, whose name is never reused, one pod,
 *      or one version of an object. So operators need no leader election.
 */
import { assertNever } from '@kvstore/std';
import {
  type MemberState,
  type ObjectState,
  type Observation,
  type PodState,
  type Spec,
  type Waiting,
  waiting,
} from './observation.ts';
import { type Roster, type Slot, withNewNode, withSlot } from './roster.ts';

export type Action =
  | { readonly kind: 'record'; readonly roster: Roster; readonly change: string }
  | { readonly kind: 'scale'; readonly replicas: number; readonly resourceVersion: string }
  /** `ifRefused` is the roster to record if the cluster permanently refuses the node's name. */
  | { readonly kind: 'add'; readonly node: string; readonly ifRefused: Roster }
  | { readonly kind: 'remove' | 'transfer'; readonly node: string }
  | { readonly kind: 'evict-pod'; readonly target: ObjectState; readonly node: string }
  | { readonly kind: 'delete-pod' | 'delete-claim'; readonly target: ObjectState };

export type Step = Action | Waiting | { readonly kind: 'done' };

/**
 * Everything known about one pod ordinal. `claim` is the volume claim that exists now, whereas
 * `slot.claim` is the uid that the roster has recorded. `member` is undefined if the slot's node is
 * not in the cluster.
 */
interface Replica {
  readonly ordinal: number;
  readonly slot: Slot;
  readonly pod: PodState | undefined;
  readonly claim: ObjectState | undefined;
  readonly member: MemberState | undefined;
}

interface Cluster {
  readonly spec: Spec;
  readonly roster: Roster;
  readonly leader: string;
  readonly replicas: readonly Replica[];
}

export function nextStep({ spec, roster, workload, membership }: Observation): Step {
  const podsNeeded = roster.slots.filter(({ phase }) => phase !== 'retiring').length;
  const scale: Step = {
    kind: 'scale',
    replicas: podsNeeded,
    resourceVersion: workload.resourceVersion,
  };
  // Scale up even if the cluster does not answer (invariant 3). Scaling down comes further below,
  // after the membership has been checked.
  if (workload.replicas < podsNeeded) return scale;
  // If the cluster's membership is not available, the observation holds a `wait` step in its place.
  if (membership.kind === 'wait') return membership;
  const { clusterId, leader, members } = membership;
  // A roster without a cluster id accepts any cluster. The id is recorded below.
  const expectedClusterId = roster.clusterId ?? clusterId;
  if (clusterId !== expectedClusterId) {
    return waiting(
      'OtherCluster',
      `The pods run the cluster ${clusterId}, not ${roster.clusterId}. To accept it and erase the volumes of all nodes that are not its members, remove the key cluster-id from the ConfigMap ${spec.statefulSet}-members.`,
    );
  }
  const unknown = members.find(({ node }) => !roster.slots.some((slot) => slot.node === node));
  if (unknown !== undefined) {
    return waiting(
      'UnknownMember',
      `${unknown.node} is a member, but the ConfigMap ${spec.statefulSet}-members has no pod for it. If it was added by hand, run: kvstore member remove ${unknown.node}`,
    );
  }
  if (roster.clusterId === undefined)
    return recordStep({ ...roster, clusterId }, `the cluster is ${clusterId}`);
  if (workload.replicas > podsNeeded) return scale;
  if (!workload.isSynced) return waiting('Progressing', 'Waiting for the StatefulSet controller.');

  const replicas = roster.slots.map((slot, ordinal) => ({
    ordinal,
    slot,
    pod: workload.pods[ordinal],
    claim: workload.claims[ordinal],
    member: members.find(({ node }) => node === slot.node),
  }));
  const cluster = { spec, roster, leader, replicas };
  // Several replicas may have a next step. Steps that add a node or wait have the lowest priority,
  // because they may be blocked until another node is repaired. A new change begins only if there
  // is no other step.
  const steps = replicas.flatMap((replica) => advance(cluster, replica) ?? []);
  return (
    steps.find(({ kind }) => kind !== 'wait' && kind !== 'add') ??
    restartFailedPod(cluster) ??
    steps.find(({ kind }) => kind === 'add') ??
    steps[0] ??
    beginChange(cluster)
  );
}

/** The next step of a change that has begun, or of a repair. */
function advance(cluster: Cluster, replica: Replica): Step | undefined {
  switch (replica.slot.phase) {
    case 'starting':
      return advanceStarting(cluster, replica);
    case 'joining':
      return advanceJoining(cluster, replica);
    case 'member':
      return repair(cluster, replica);
    case 'restarting':
      return advanceRestarting(cluster, replica);
    case 'leaving':
      return advanceLeaving(cluster, replica);
    case 'clearing':
      return advanceClearing(cluster, replica);
    case 'retiring':
      return advanceRetiring(cluster, replica);
    default:
      return assertNever(replica.slot.phase);
  }
}

function advanceStarting(cluster: Cluster, replica: Replica): Step {
  const { pod, claim, member } = replica;
  if (isSurplus(cluster, replica))
    return updateSlot(cluster, replica, { phase: member ? 'leaving' : 'retiring' });
  if (pod?.isStarted && claim)
    return updateSlot(cluster, replica, { phase: 'joining', claim: claim.uid });
  return waitForPod(cluster, replica, 'start');
}

function advanceJoining(cluster: Cluster, replica: Replica): Step {
  const { ordinal, slot, pod, member } = replica;
  // A joining node is added even if it is no longer wanted, and is removed afterwards. Dropping its
  // slot instead would be unsafe: an earlier `add` may still be in flight, and create a member
  // without a pod. After a removal, a late `add` is harmless, because the cluster refuses the name.
  if (member === undefined) {
    if (!pod?.isStarted) return waitForPod(cluster, replica, 'start');
    const ifRefused = withSlot(cluster.roster, ordinal, { ...slot, phase: 'leaving' });
    return { kind: 'add', node: slot.node, ifRefused };
  }
  if (member.isVoter) return updateSlot(cluster, replica, { phase: 'member' });
  if (needsReplacement(cluster, replica)) return updateSlot(cluster, replica, { phase: 'leaving' });
  return waitForPod(cluster, replica, 'catch up');
}

/**
 * Handles a slot with no change in progress. Keeps the recorded claim up to date, and makes the
 * node leave if it is no longer a member, or is both down and unwanted. An unwanted node that still
 * runs is left to `beginChange`.
 */
function repair(cluster: Cluster, replica: Replica): Step | undefined {
  const { slot, claim, member } = replica;
  // Record the pod's claim if none is recorded yet. Also accept a different claim if the member is
  // healthy, which means that its volume was moved or restored.
  const acceptsNewClaim = slot.claim === undefined || isHealthy(replica);
  if (claim && claim.uid !== slot.claim && acceptsNewClaim) {
    return updateSlot(cluster, replica, { claim: claim.uid });
  }
  const mustLeave = member === undefined || (!member.isUp && isUnwanted(cluster, replica));
  return mustLeave ? updateSlot(cluster, replica, { phase: 'leaving' }) : undefined;
}

function advanceRestarting(cluster: Cluster, replica: Replica): Step {
  const { slot, pod, member } = replica;
  // `slot.pod` is the uid of the pod to restart. The phase ends once that pod is gone.
  if (pod === undefined || pod.uid !== slot.pod)
    return updateSlot(cluster, replica, { phase: 'member', pod: undefined });
  if (pod.isDeleting) return waitForPod(cluster, replica, 'stop');
  // Delete instead of evicting: with two nodes down, the disruption budget would refuse the restart
  // that repairs one.
  if (!member?.isUp) return { kind: 'delete-pod', target: pod };
  return (
    stepBeforeDisruption(cluster, replica) ?? { kind: 'evict-pod', target: pod, node: slot.node }
  );
}

function advanceLeaving(cluster: Cluster, replica: Replica): Step {
  const { ordinal, slot, member } = replica;
  if (member !== undefined) {
    // The only node has the only copy of the data, so its removal is cancelled.
    if (cluster.replicas.length === 1) return updateSlot(cluster, replica, { phase: 'member' });
    return stepBeforeDisruption(cluster, replica) ?? { kind: 'remove', node: slot.node };
  }
  if (isSurplus(cluster, replica)) return updateSlot(cluster, replica, { phase: 'retiring' });
  return assignNode(cluster, ordinal, 'clearing');
}

/**
 * Erases a replaced node's data by deleting its claim and then its pod. In the opposite order, the
 * pod would restart on the old claim.
 */
function advanceClearing(cluster: Cluster, replica: Replica): Step {
  const { slot, pod, claim } = replica;
  // The slot has just received its new node name, and has no recorded claim. The current claim may
  // hold the old node's data, so record it as the claim to delete. Any claim created later belongs
  // to the new node, and must be kept.
  if (claim && slot.claim === undefined) return updateSlot(cluster, replica, { claim: claim.uid });
  const hasNewClaim = claim !== undefined && claim.uid !== slot.claim;
  const areClaimAndPodGone = claim === undefined && pod === undefined;
  if (hasNewClaim || areClaimAndPodGone)
    return updateSlot(cluster, replica, { phase: 'starting', claim: undefined });
  if (claim && !claim.isDeleting) return { kind: 'delete-claim', target: claim };
  if (pod && !pod.isDeleting) return { kind: 'delete-pod', target: pod };
  return waitForPod(cluster, replica, 'release its claim');
}

function advanceRetiring(cluster: Cluster, replica: Replica): Step {
  const { ordinal, slot, pod, claim } = replica;
  if (pod || claim?.isDeleting) return waitForPod(cluster, replica, 'release its claim');
  if (claim) return { kind: 'delete-claim', target: claim };
  // Called without a slot, `withSlot` removes the slot at `ordinal`.
  return recordStep(withSlot(cluster.roster, ordinal), `${slot.node} is gone`);
}

/**
 * Restarts a failed pod that runs an outdated template, so that it picks up a corrected image or
 * option. Does nothing if an up-to-date pod has failed too, because the new template may then be
 * broken.
 */
function restartFailedPod({ replicas }: Cluster): Step | undefined {
  const failed = replicas.flatMap(({ pod, member }) =>
    pod && !pod.isAvailable && !member?.isUp ? [pod] : [],
  );
  const [target] = failed;
  if (target === undefined) return undefined;
  const mayTemplateBeBroken = failed.some((pod) => !pod.isOutdated);
  const isRestartUnderway = failed.some((pod) => pod.isDeleting);
  if (mayTemplateBeBroken || isRestartUnderway) return undefined;
  return { kind: 'delete-pod', target };
}

/**
 * Called when no change is in progress. Membership changes come before upgrades, so that no pod is
 * upgraded only to be removed.
 */
function beginChange(cluster: Cluster): Step {
  const { spec, roster, replicas } = cluster;
  const nodes = roster.slots.map(({ node }) => node);
  const unknown = spec.replace?.find((node) => ![...nodes, ...roster.former].includes(node));
  if (unknown !== undefined) {
    return waiting(
      'InvalidSpec',
      `spec.replace has ${unknown}, which is not a node of this cluster. Name one of ${nodes.join(', ')}.`,
    );
  }
  if (replicas.length < spec.replicas) return assignNode(cluster, replicas.length, 'starting');
  const unwanted = replicas.filter((each) => isUnwanted(cluster, each));
  const leaving = unwanted.find((each) => !isHealthy(each)) ?? unwanted[0];
  if (leaving !== undefined) {
    if (replicas.length === 1) {
      return waiting(
        'InvalidSpec',
        `${leaving.slot.node} has the only copy of the data, so it cannot be replaced. Raise spec.replicas first.`,
      );
    }
    return waitForOthers(cluster, leaving) ?? updateSlot(cluster, leaving, { phase: 'leaving' });
  }
  return beginUpgrade(cluster);
}

/** Upgrades unhealthy pods first, then followers from the highest ordinal down, then the leader. */
function beginUpgrade(cluster: Cluster): Step {
  const { leader, replicas } = cluster;
  const outdated = replicas.filter(({ pod }) => pod?.isOutdated);
  const next =
    outdated.find((each) => !isHealthy(each)) ??
    outdated.findLast(({ slot }) => slot.node !== leader) ??
    outdated[0];
  if (next === undefined) return waitForOthers(cluster) ?? { kind: 'done' };
  return (
    waitForOthers(cluster, next) ??
    updateSlot(cluster, next, { phase: 'restarting', pod: next.pod?.uid })
  );
}

/**
 * Returns the step that must come before removing or restarting a member: a wait, or a leadership
 * transfer. Returns undefined if it is safe to proceed. The others' health is checked again,
 * because it may have changed since the change began.
 */
function stepBeforeDisruption(cluster: Cluster, replica: Replica): Step | undefined {
  const { replicas, leader } = cluster;
  // A member that is down needs no precautions. A running learner does, because it may become a
  // voter at any moment.
  if (!replica.member?.isUp) return undefined;
  const waitStep = waitForOthers(cluster, replica);
  if (waitStep !== undefined) return waitStep;
  // A repair can leave several changes in progress. The first leaving replica goes first, so that
  // two operator instances never disrupt different nodes at once.
  const firstLeaving = replicas.find(({ slot }) => slot.phase === 'leaving');
  if (firstLeaving !== undefined && firstLeaving !== replica && isHealthy(replica))
    return waitForPod(cluster, firstLeaving, 'leave');
  // Any other replica can take over the leadership, because `waitForOthers` has found all of them
  // healthy.
  const successor = replicas.find((other) => other !== replica);
  if (replica.slot.node !== leader || successor === undefined) return undefined;
  return { kind: 'transfer', node: successor.slot.node };
}

/** Returns a wait if any replica other than `except` is unhealthy, and otherwise undefined. */
function waitForOthers(cluster: Cluster, except?: Replica): Waiting | undefined {
  const unhealthy = cluster.replicas.find((each) => each !== except && !isHealthy(each));
  if (unhealthy === undefined) return undefined;
  const isDown = unhealthy.member?.isUp === false;
  if (!isDown) return waitForPod(cluster, unhealthy, 'catch up and be available');
  return waiting(
    'Degraded',
    `${nameOf(cluster, unhealthy)} is down. If it does not come back, check that pod. If its data is lost, add the node to spec.replace.`,
  );
}

function isHealthy({ pod, member }: Replica): boolean {
  return (
    pod?.isAvailable === true && !pod.isDeleting && member?.isVoter === true && member.isCaughtUp
  );
}

function isUnwanted(cluster: Cluster, replica: Replica): boolean {
  return needsReplacement(cluster, replica) || isSurplus(cluster, replica);
}

/**
 * Whether the replica is the next to go in a scale-down. Only the last replica qualifies, because a
 * StatefulSet can only drop its last pod.
 */
function isSurplus({ spec, replicas }: Cluster, { ordinal }: Replica): boolean {
  return ordinal === replicas.length - 1 && ordinal >= spec.replicas;
}

function needsReplacement({ spec }: Cluster, { slot, claim, member }: Replica): boolean {
  // The node's data counts as lost if its claim is being deleted, or if the node is down and no
  // longer has the recorded claim.
  const isLost = claim?.isDeleting === true || (claim?.uid !== slot.claim && !member?.isUp);
  return isLost || spec.replace?.includes(slot.node) === true;
}

function assignNode({ spec, roster }: Cluster, ordinal: number, phase: Slot['phase']): Step {
  const next = withNewNode(roster, ordinal, phase);
  return recordStep(
    next,
    `pod ${spec.statefulSet}-${ordinal} will run ${next.slots[ordinal]?.node}`,
  );
}

function updateSlot(cluster: Cluster, replica: Replica, change: Partial<Slot>): Step {
  const roster = withSlot(cluster.roster, replica.ordinal, { ...replica.slot, ...change });
  const what = change.phase ? `enters the phase ${change.phase}` : `has the claim ${change.claim}`;
  return recordStep(roster, `${nameOf(cluster, replica)} ${what}`);
}

function recordStep(roster: Roster, change: string): Step {
  return { kind: 'record', roster, change };
}

function waitForPod(cluster: Cluster, replica: Replica, verb: string): Waiting {
  return waiting('Progressing', `Waiting for ${nameOf(cluster, replica)} to ${verb}.`);
}

function nameOf({ spec }: Cluster, { slot, ordinal }: Replica): string {
  return `${slot.node} (pod ${spec.statefulSet}-${ordinal})`;
}
