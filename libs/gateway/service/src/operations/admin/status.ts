import { isFailure, type ProblemCode, problemLine } from '@kvstore/contract';
import { type BackupDuties, clusterStatus } from '../../status/cluster-status.ts';
import { levelHold } from '../../status/level-hold.ts';
import { statusProblems } from '../../status/problems/status-problems.ts';
import { tuningStatus } from '../../status/tuning-status.ts';
import type { FeatureStatus, Handler } from '../operation.ts';

/** Clients of 0.7.0 derive these problems from other fields, so `warnings` leaves them out. */
const NOT_IN_WARNINGS: ReadonlySet<ProblemCode> = new Set([
  'no-leader',
  'disk-capacity',
  'request-capacity',
  'quota',
  'open-gateway',
  'plain-traffic',
  'backups',
  'mirror',
  'active-active',
  'failover',
  'upgrade-pending',
  'level-held',
]);

/**
 * Builds the cluster's status from the reports of the nodes, of this gateway (`identity`) and of
 * the features.
 */
export const status: Handler<'Status'> = async (_request, context) => {
  const { kv, identity, timeoutMs } = context;
  // An open gateway is one that requires no credentials.
  const [nodes, openGateways = [], addresses, backups, unfinishedImport, readByFeatures] =
    await Promise.all([
      kv.status(timeoutMs),
      identity.openGateways?.(timeoutMs),
      identity.addresses?.(),
      identity.backups?.(),
      identity.unfinishedImport?.(timeoutMs),
      Promise.all(context.features.flatMap((feature) => feature.readStatus?.(context) ?? [])),
    ]);
  if (isFailure(nodes)) return nodes;
  const derivedByFeatures = context.features.map((feature) => feature.status?.(nodes));
  const features = Object.assign({}, ...derivedByFeatures, ...readByFeatures) as FeatureStatus;
  const hold = levelHold(identity.levelLimit, nodes);
  const cluster = clusterStatus(identity, nodes, kv, addresses);
  const problems = statusProblems({
    identity,
    notReadyReason: kv.notReadyReason,
    nodes,
    cluster,
    hold,
    openGateways,
    backups,
    unfinishedImport,
    features,
  });
  return {
    ...cluster,
    quotas: features.quotas,
    mirror: features.mirror,
    failover: features.failover,
    active: features.active,
    problems,
    warnings: problems
      .filter(({ code, services }) => services.length === 0 && !NOT_IN_WARNINGS.has(code))
      .map(problemLine),
    feature_level_limit: hold.limit,
    waiting_for_level: hold.waiting,
    open_gateways: openGateways,
    backups: backups === undefined ? null : backupsDocument(backups),
    plain_traffic: [
      ...(identity.plainTraffic ?? []).map(({ what }) => `${identity.gateway}: ${what}`),
      ...nodes.flatMap(({ node, consensus }) =>
        (consensus?.plainTraffic ?? []).map((what) => `${node}: ${what}`),
      ),
    ],
    tuning: tuningStatus(nodes),
  };
};

function backupsDocument({ isRunning, node, standby, troubles = [] }: BackupDuties) {
  return {
    running: isRunning,
    node,
    standby,
    troubles: troubles.map(({ node, code, message, remedy }) => ({ node, code, message, remedy })),
  };
}
