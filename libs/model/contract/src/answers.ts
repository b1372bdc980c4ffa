/** The types of a gateway's responses about the cluster. The supervisor of a local cluster reads them too. */
import type { MemberFault } from './member-faults.ts';
import type { HeldBack } from './members.ts';
import type { Capacity } from './usage.ts';

export interface NatsAnswer {
  readonly version: string;
  readonly jetstream: boolean;
  readonly connected: boolean;
  /** Names of features for which this server is too old. */
  readonly features_off: readonly string[];
}

export interface MemberStatus {
  readonly node: string;
  readonly role: 'voter' | 'learner';
  readonly raft_state: string | null;
  readonly match_index: number | null;
  readonly healthy: boolean;
  readonly fault?: MemberFault | null;
  readonly host?: string | null;
  readonly log: {
    readonly first_index: number;
    readonly last_index: number;
    readonly bytes: number;
  } | null;
  readonly storage: {
    readonly applied_index: number;
    readonly chain: number;
    readonly durable_index: number;
    readonly healthy: boolean;
    readonly fault?: MemberFault | null;
    readonly host?: string | null;
    readonly keys: number;
    readonly bytes: number;
  } | null;
  /** The address at which the member accepts links. */
  readonly address?: string | null;
}

export interface GroupStatus {
  readonly group: string;
  readonly term: number | null;
  readonly leader: string | null;
  readonly commit_index: number | null;
  readonly members: readonly MemberStatus[];
}

/** A null field is not known yet, or lies beyond the forecast horizon. */
export interface CapacityStatus extends Pick<Capacity, 'resource' | 'level' | 'used' | 'limit'> {
  readonly node: string;
  readonly used_percent: number;
  readonly warning_percent: number;
  readonly critical_percent: number;
  readonly growth: string | null;
  readonly horizon_days: number;
  readonly projected: number | null;
  readonly warning_in_days: number | null;
  readonly critical_in_days: number | null;
}

export interface ClusterStatus {
  /** Null while no consensus process answers, or none belongs to a founded cluster. */
  readonly cluster_id: string | null;
  readonly cluster: string;
  readonly revision: number | null;
  readonly groups: readonly GroupStatus[];
  readonly gateways: readonly { readonly name: string; readonly healthy: boolean }[];
  readonly nats: Omit<NatsAnswer, 'features_off'> | null;
  readonly features_off: readonly string[];
  readonly version: string;
  /** Feature level of the state. Null while no storage answers. */
  readonly feature_level: number | null;
  readonly upgrade_pending: readonly string[];
  /** Null unless the level is held. */
  readonly feature_level_limit?: number | null;
  /**
   * The readable history, or null while no storage reports it. `oldest` is the oldest readable
   * revision, and `oldest_at` is its log time. `age_seconds` and `revisions` are the retention
   * limits.
   */
  readonly history: {
    readonly oldest: number;
    readonly oldest_at: number | null;
    readonly age_seconds: number;
    readonly revisions: number;
  } | null;
  readonly capacity: readonly CapacityStatus[];
}

export interface MembersDocument {
  readonly term: number;
  readonly leader: string | null;
  /** Index of the entry that holds this configuration, or 0 for the cluster's initial configuration. */
  readonly configuration_index: number;
  readonly members: readonly {
    readonly node: string;
    readonly role: 'voter' | 'learner';
    readonly change: 'joining' | 'leaving' | null;
    readonly priority: number;
    readonly match_index: number;
    readonly healthy: boolean;
    /** Time until the member takes over leadership because of its priority. */
    readonly leads_in_seconds: number | null;
    /** Why the member does not take over leadership, although its priority is higher than the leader's. */
    readonly held_back: HeldBack | null;
    /** The address at which the member accepts links. */
    readonly address?: string | null;
  }[];
}
