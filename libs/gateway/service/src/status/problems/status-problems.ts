/**
 * Decides what is wrong with the store. The console, the command, the supervisor and the operator
 * print this list, and derive no problems of their own.
 */
import type { NodeStatus } from '@kvstore/cluster-client';
import { type ClusterStatus, memberFaults, type Problem, problem } from '@kvstore/contract';
import type { FeatureStatus } from '../../operations/operation.ts';
import type { BackupDuties, GatewayIdentity } from '../cluster-status.ts';
import type { LevelHold } from '../level-hold.ts';
import { featureProblems } from './feature-problems.ts';
import { clockProblems, otherStoreProblems, processProblems } from './process-problems.ts';
import { capacityProblems, spaceProblems } from './space-problems.ts';

export interface StatusFacts {
  readonly identity: GatewayIdentity;
  readonly notReadyReason: string | undefined;
  readonly nodes: readonly NodeStatus[];
  readonly cluster: ClusterStatus;
  readonly hold: LevelHold;
  readonly openGateways: readonly string[];
  readonly backups: BackupDuties | undefined;
  readonly unfinishedImport: string | undefined;
  readonly features: FeatureStatus;
}

/** Returns the critical problems first. */
export function statusProblems(facts: StatusFacts): readonly Problem[] {
  const { identity, nodes, cluster, unfinishedImport, features } = facts;
  const problems = [
    ...availabilityProblems(facts),
    ...spaceProblems(nodes),
    ...capacityProblems(cluster.capacity),
    ...processProblems(identity, nodes),
    ...clockProblems(nodes),
    ...otherStoreProblems(nodes),
    ...backupProblems(facts),
    ...featureProblems(features, Boolean(cluster.groups[0]?.leader)),
    ...(unfinishedImport === undefined ? [] : [problem('unfinished-import', unfinishedImport)]),
    ...securityProblems(facts),
    ...levelProblems(facts),
  ];
  const { critical = [], warning = [] } = Object.groupBy(problems, ({ level }) => level);
  return [...critical, ...warning];
}

function* availabilityProblems({ identity, notReadyReason, cluster }: StatusFacts) {
  const { leader, members = [] } = cluster.groups[0] ?? {};
  if (!leader) {
    yield problem('no-leader', 'there is no leader, so writes are unavailable', {
      level: 'critical',
    });
  }
  if (notReadyReason !== undefined) {
    yield problem('gateway-unready', `serves no keys: ${notReadyReason}`, {
      level: 'critical',
      member: identity.gateway,
    });
  }
  yield* members.flatMap(memberFaults);
}

function* backupProblems({ backups }: StatusFacts) {
  for (const { node: member, message, remedy } of backups?.troubles ?? []) {
    yield problem('backups', `cannot make backups: ${message}`, { member, remedy });
  }
}

function* securityProblems({ identity, nodes, openGateways }: StatusFacts) {
  for (const member of openGateways) {
    yield problem('open-gateway', 'requires no credentials', { level: 'critical', member });
  }
  const traffic = [
    ...(identity.plainTraffic ?? []).map((each) => ({ ...each, member: identity.gateway })),
    ...(identity.isIsolated === true ? [] : nodes).flatMap(({ node: member, consensus }) =>
      (consensus?.plainTraffic ?? []).map((what) => ({ what, member, remedy: 'set nats_tls' })),
    ),
  ];
  for (const { what, member, remedy } of traffic) {
    if (remedy === undefined) continue;
    yield problem('plain-traffic', `does not encrypt ${what}`, {
      member,
      remedy: `To encrypt it, ${remedy}: see \`kvstore docs security\`.`,
    });
  }
}

function* levelProblems({ identity, cluster, hold: { limit, waiting } }: StatusFacts) {
  const { feature_level: level, upgrade_pending: pending } = cluster;
  if (pending.length > 0) {
    yield problem(
      'upgrade-pending',
      `some features are unavailable until these processes run this version: ${pending.join(', ')}`,
    );
  }
  if (limit === null) return;
  if (waiting.length > 0) {
    yield problem(
      'level-held',
      `the feature level is held at ${limit}, so these features wait: ${waiting.join(', ')}`,
    );
  }
  if (level !== null && level > limit) {
    yield problem(
      'level-not-held',
      `feature_level_limit is ${limit}, but the store has level ${level} already`,
      { remedy: `A rollback to level ${limit} needs a copy or a backup from before the upgrade.` },
    );
  } else if (identity.levelLimit === undefined) {
    yield problem(
      'level-not-held',
      'has no feature_level_limit, so the level rises if the gateways that have one are down for a minute',
      { member: identity.gateway },
    );
  }
}
