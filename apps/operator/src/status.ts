/** The status of a KVStoreCluster. It is only a report: no decision reads it. */
import type { Condition } from 'kubernetes-types/meta/v1.js';
import { assertNever } from '@kvstore/std';
import type { Step } from './next-step.ts';
import type { Spec } from './observation.ts';
import type { Round } from './reconcile.ts';
import type { Phase } from './roster.ts';

export interface KvStoreCluster {
  readonly metadata: { readonly generation: number; readonly resourceVersion: string };
  readonly spec: Spec;
  readonly status?: Status;
}

interface Status {
  readonly observedGeneration: number;
  /** The number of voters, as last observed. */
  readonly replicas: number;
  readonly leader: string;
  readonly members: readonly {
    readonly node: string;
    readonly pod: string;
    readonly phase: Phase;
    readonly caughtUp: boolean;
  }[];
  readonly conditions: readonly Condition[];
}

/**
 * Builds the status after one round of reconciliation. `step` is what the operator has decided, and
 * `seen` is what it has observed, if it got that far. `seen.store` is either the membership (kind
 * `members`) or the reason why that could not be read (kind `wait`).
 */
export function statusOf(
  { metadata, spec, status: previousStatus }: KvStoreCluster,
  { step, seen }: Round,
  now: Date,
): Status {
  const observedGeneration = metadata.generation;
  const condition = (type: string, status: string, reason: string, message: string): Condition => {
    const unchangedCondition = previousStatus?.conditions.find(
      (each) => each.type === type && each.status === status,
    );
    const lastTransitionTime =
      unchangedCondition?.lastTransitionTime ?? now.toISOString().replace(/\.\d+/, '');
    return { type, status, reason, message, observedGeneration, lastTransitionTime };
  };
  const store = seen?.store.kind === 'members' ? seen.store : undefined;
  const failure = seen?.store.kind === 'wait' ? seen.store : undefined;
  const reason = step.kind === 'wait' ? step.reason : 'Progressing';
  const message = describe(step);
  const members = seen?.roster.slots.map(({ node, phase }, ordinal) => ({
    node,
    pod: `${spec.statefulSet}-${ordinal}`,
    phase,
    caughtUp: store?.members.some((each) => each.node === node && each.isCaughtUp) ?? false,
  }));
  return {
    observedGeneration,
    replicas:
      store?.members.filter(({ isVoter }) => isVoter).length ?? previousStatus?.replicas ?? 0,
    leader: store?.leader ?? '',
    members: members ?? previousStatus?.members ?? [],
    conditions: [
      step.kind === 'done'
        ? condition('Ready', 'True', 'Reconciled', message)
        : condition('Ready', 'False', reason, message),
      store
        ? condition('Available', 'True', 'Majority', 'A majority of the voters is reachable.')
        : condition(
            'Available',
            failure?.reason === 'NoMajority' ? 'False' : 'Unknown',
            failure?.reason ?? reason,
            failure?.message ?? message,
          ),
    ],
  };
}

export function describe(step: Step): string {
  switch (step.kind) {
    case 'done':
      return 'The cluster matches its spec.';
    case 'wait':
      return step.message;
    case 'record':
      return `Recorded that ${step.change}.`;
    case 'scale':
      return `Scaled the StatefulSet to ${step.replicas}.`;
    case 'add':
      return `Added ${step.node}.`;
    case 'remove':
      return `Removed ${step.node}.`;
    case 'transfer':
      return `Transferred the leadership to ${step.node}.`;
    case 'evict-pod':
      return `Evicted the pod ${step.target.name}.`;
    case 'delete-pod':
      return `Deleted the pod ${step.target.name}.`;
    case 'delete-claim':
      return `Deleted the claim ${step.target.name}.`;
    default:
      return assertNever(step);
  }
}
