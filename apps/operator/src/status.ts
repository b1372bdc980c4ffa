/** The status of a KVStoreCluster. It is only a report: no decision reads it. */
import type { Condition } from 'kubernetes-types/meta/v1.js';
import { type Problem, problemLine } from '@kvstore/contract';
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

/** Builds the status after one round of reconciliation. The round has no observation if it failed early. */
export function statusOf(
  { metadata, spec, status: previousStatus }: KvStoreCluster,
  { step, observation }: Round,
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
  const membership =
    observation?.membership.kind === 'members' ? observation.membership : undefined;
  const membershipFailure =
    observation?.membership.kind === 'wait' ? observation.membership : undefined;
  const reason = step.kind === 'wait' ? step.reason : 'Progressing';
  const message = describeStep(step);
  const unavailableStatus = membershipFailure?.reason === 'NoMajority' ? 'False' : 'Unknown';
  const members = observation?.roster.slots.map(({ node, phase }, ordinal) => ({
    node,
    pod: `${spec.statefulSet}-${ordinal}`,
    phase,
    caughtUp: membership?.members.some((each) => each.node === node && each.isCaughtUp) ?? false,
  }));
  return {
    observedGeneration,
    replicas:
      membership?.members.filter(({ isVoter }) => isVoter).length ?? previousStatus?.replicas ?? 0,
    leader: membership?.leader ?? '',
    members: members ?? previousStatus?.members ?? [],
    conditions: [
      step.kind === 'done'
        ? condition('Ready', 'True', 'Reconciled', message)
        : condition('Ready', 'False', reason, message),
      membership
        ? condition('Available', 'True', 'Majority', 'A majority of the voters is reachable.')
        : condition(
            'Available',
            unavailableStatus,
            membershipFailure?.reason ?? reason,
            membershipFailure?.message ?? message,
          ),
      condition('Problems', ...describeProblems(membership?.problems)),
    ],
  };
}

function describeProblems(
  problems: readonly Problem[] | undefined,
): readonly [status: string, reason: string, message: string] {
  if (problems === undefined) return ['Unknown', 'NoStatus', 'The status could not be read.'];
  if (problems.length === 0) return ['False', 'None', 'The store reports no problem.'];
  const reason = problems.some(({ level }) => level === 'critical') ? 'Critical' : 'Warning';
  return ['True', reason, problems.map(problemLine).join('\n')];
}

export function describeStep(step: Step): string {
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
