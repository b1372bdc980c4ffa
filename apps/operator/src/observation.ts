/**
 * The observed state on which the operator bases its decisions. Pods, volume claims and members are
 * read in this order, all under one version of the roster (the record of which node each pod runs).
 */
import type { Problem } from '@kvstore/contract';
import type { Roster } from './roster.ts';

export interface Observation {
  readonly spec: Spec;
  readonly roster: Roster;
  readonly workload: Workload;
  /** The members of the KVStore cluster, or the reason why they are not known. */
  readonly membership: Membership | Waiting;
}

/** The spec of a KVStoreCluster. Its schema has validated each field individually. */
export interface Spec {
  readonly statefulSet: string;
  readonly replicas: number;
  /** The names of the nodes that the user wants replaced, for example because their data is lost. */
  readonly replace?: readonly string[];
}

/** The StatefulSet, with its pods and claims by ordinal. */
export interface Workload {
  readonly replicas: number;
  readonly resourceVersion: string;
  /** Whether the StatefulSet controller has observed the latest template. */
  readonly isSynced: boolean;
  readonly pods: readonly (PodState | undefined)[];
  readonly claims: readonly (ObjectState | undefined)[];
}

export interface ObjectState {
  readonly name: string;
  readonly uid: string;
  readonly resourceVersion: string;
  readonly isDeleting: boolean;
}

export interface PodState extends ObjectState {
  /** Whether the pod has passed its startup probe. */
  readonly isStarted: boolean;
  /** Whether the pod has been ready for `minReadySeconds`. */
  readonly isAvailable: boolean;
  /** Whether the pod was created from an earlier template of the StatefulSet. */
  readonly isOutdated: boolean;
}

/** The cluster membership, as confirmed by a majority. */
export interface Membership {
  readonly kind: 'members';
  readonly clusterId: string;
  readonly leader: string;
  readonly members: readonly MemberState[];
  readonly problems: readonly Problem[];
}

export interface MemberState {
  readonly node: string;
  readonly isVoter: boolean;
  readonly isUp: boolean;
  /** Whether the member's log and storage are healthy, and have what the leader had a moment ago. */
  readonly isCaughtUp: boolean;
}

/** Why nothing can be done now, as the condition `Ready` reports it. */
export interface Waiting {
  readonly kind: 'wait';
  readonly reason:
    | 'Progressing'
    | 'Degraded'
    | 'InvalidSpec'
    | 'NoMajority'
    | 'AccessDenied'
    | 'UnknownMember'
    | 'OtherCluster'
    | 'StoreTooOld'
    | 'RequestFailed';
  readonly message: string;
}

export function waiting(reason: Waiting['reason'], message: string): Waiting {
  return { kind: 'wait', reason, message };
}
