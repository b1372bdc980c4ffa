import { isFailure, LEVEL_FLOOR } from '@kvstore/contract';
import { clusterStatus } from '../../status/cluster-status.ts';
import { clusterWarnings } from '../../status/cluster-warnings.ts';
import { levelHold } from '../../status/level-hold.ts';
import { spaceWarnings } from '../../status/space-warnings.ts';
import { tuningStatus } from '../../status/tuning-status.ts';
import { wrongClocks } from '../../status/wrong-clocks.ts';
import type { Handler } from '../operation.ts';

/**
 * Builds the cluster's status from the reports of the nodes, of this gateway (`identity`) and of
 * the features.
 */
export const status: Handler<'Status'> = async (_request, context) => {
  const { kv, identity, timeoutMs, features } = context;
  // An open gateway is one that requires no credentials.
  const [nodes, openGateways = [], addresses, backupStatus, unfinishedImport, featureFields] =
    await Promise.all([
      kv.status(timeoutMs),
      identity.openGateways?.(timeoutMs),
      identity.addresses?.(),
      identity.backups?.(),
      identity.unfinishedImport?.(timeoutMs),
      Promise.all(features.flatMap((feature) => feature.readStatus?.(context) ?? [])),
    ]);
  if (isFailure(nodes)) return nodes;
  const backups = backupStatus && {
    running: backupStatus.isRunning,
    node: backupStatus.node,
    standby: backupStatus.standby,
    troubles: (backupStatus.troubles ?? []).map(({ node, code, message, remedy }) => ({
      node,
      code,
      message,
      remedy,
    })),
  };
  const hold = levelHold(identity.levelLimit, nodes);
  const cluster = clusterStatus(identity, nodes, kv, addresses);
  const isBelowFloor = (cluster.feature_level ?? LEVEL_FLOOR) < LEVEL_FLOOR;
  const notServing = isBelowFloor ? kv.notReadyReason : undefined;
  const reply = {
    ...cluster,
    feature_level_limit: hold.limit,
    waiting_for_level: hold.waiting,
    open_gateways: openGateways,
    warnings: [
      ...(notServing === undefined ? [] : [`${identity.gateway} serves no keys: ${notServing}`]),
      ...spaceWarnings(nodes),
      ...clusterWarnings(identity, nodes).map(({ names, text }) => `${names}: ${text}`),
      ...(unfinishedImport === undefined ? [] : [unfinishedImport]),
      ...wrongClocks(nodes),
      ...hold.warnings,
      ...nodes.flatMap(({ node, consensus }) =>
        consensus?.otherStore === undefined
          ? []
          : `${node}: another store is running (OTHER_STORE): ${consensus.otherStore}`,
      ),
    ],
    backups: backups ?? null,
    plain_traffic: [
      ...(identity.plainTraffic ?? []).map((what) => `${identity.gateway}: ${what}`),
      ...nodes.flatMap(({ node, consensus }) =>
        (consensus?.plainTraffic ?? []).map((what) => `${node}: ${what}`),
      ),
    ],
    tuning: tuningStatus(nodes),
  };
  // A feature can add fields in two ways: `status` derives them from the nodes' reports, and
  // `readStatus`, called above, reads them itself.
  for (const feature of features) Object.assign(reply, feature.status?.(nodes));
  Object.assign(reply, ...featureFields);
  return reply;
};
