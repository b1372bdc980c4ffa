/** Lists the problems that need an operator's attention, the most urgent first. */
import type { ReplyOf } from '@kvstore/client';

export interface Alert {
  readonly level: 'warning' | 'critical';
  readonly text: string;
}

type Status = ReplyOf<'Status'>;
type Capacity = NonNullable<Status['capacity']>[number];
export type Member = NonNullable<NonNullable<Status['groups']>[number]['members']>[number];

/** A threshold is reported this many days before it is expected to be reached. */
const SOON_DAYS = 30;

export function faultOf({
  raft_state: state,
  healthy,
  fault,
  storage,
}: Member): string | undefined {
  if (!state && !storage) return 'does not answer';
  if (!state) return 'consensus does not answer';
  const cause = fault ?? storage?.fault;
  if (cause) return cause.replace('-', ' ');
  if (!storage) return 'storage does not answer';
  if (!healthy) return 'lags, or its disk is full';
  return storage.healthy ? undefined : 'storage is not serving requests';
}

export function alertsOf({
  groups,
  capacity = [],
  upgrade_pending: pending = [],
  feature_level_limit: levelLimit,
  waiting_for_level: waiting = [],
  open_gateways: openGateways = [],
  warnings = [],
  quotas = [],
  mirror,
  failover,
  backups,
  active = [],
}: Status): readonly Alert[] {
  const { leader, members = [] } = groups?.[0] ?? {};
  const alerts: Alert[] = [];
  if (!leader) {
    alerts.push({
      level: 'critical',
      text: 'There is no leader, so writes are unavailable. A majority of the voters must be running.',
    });
  }
  if (openGateways.length > 0) {
    alerts.push({
      level: 'critical',
      text: `No credentials are configured at ${openGateways.join(', ')}. Give every gateway the same token file and TLS settings.`,
    });
  }
  for (const text of warnings) alerts.push({ level: 'warning', text });
  if (mirror?.detail) {
    const level = mirror.state === 'failing' || mirror.role === 'demoted' ? 'critical' : 'warning';
    alerts.push({ level, text: `Role ${mirror.role}: ${mirror.detail}` });
  }
  // `failover` is a one-line summary, which ends with the state of the other region and of the
  // witness: `ok`, or the problem.
  if (failover && !failover.endsWith('peer: ok; witness: ok')) {
    alerts.push({ level: 'warning', text: `Failover: ${failover}` });
  }
  for (const member of members) {
    const fault = faultOf(member);
    if (fault !== undefined)
      alerts.push({ level: 'warning', text: `${member.node}: ${fault}. Look at its log.` });
  }
  alerts.push(...capacity.flatMap((each) => capacityAlert(each) ?? []));
  for (const { warning: text, used_percent: used = 0 } of quotas) {
    if (text) alerts.push({ level: used >= 100 ? 'critical' : 'warning', text });
  }
  for (const { namespace, state, detail } of active) {
    const level = state === 'stopped' ? 'critical' : 'warning';
    if (detail) alerts.push({ level, text: `Active-active namespace ${namespace}: ${detail}` });
  }
  for (const { node, message, remedy } of backups?.troubles ?? []) {
    alerts.push({ level: 'warning', text: `Backups on ${node}: ${message}. ${remedy}` });
  }
  if (pending.length > 0) {
    alerts.push({
      level: 'warning',
      text: `Some features are unavailable until these processes run this version: ${pending.join(', ')}.`,
    });
  }
  if (waiting.length > 0) {
    alerts.push({
      level: 'warning',
      text: `The feature level is held at ${levelLimit}. These features wait until you remove feature_level_limit: ${waiting.join(', ')}.`,
    });
  }
  // 'critical' sorts alphabetically before 'warning'.
  return alerts.toSorted((a, b) => a.level.localeCompare(b.level));
}

function capacityAlert({
  node,
  resource,
  level,
  used_percent: used,
  warning_in_days: days,
}: Capacity): Alert | undefined {
  const [what, remedy] =
    resource === 'storage'
      ? ['its disk', 'Enlarge it, or free space on it. Files of other programs count too.']
      : ['its request capacity', 'Give it more CPU, or spread reads over more nodes.'];
  if (level === 'warning' || level === 'critical') {
    return { level, text: `${node} uses ${used} % of ${what}. ${remedy}` };
  }
  if (typeof days !== 'number' || days > SOON_DAYS) return undefined;
  return {
    level: 'warning',
    text: `${node} will reach the warning threshold for ${what} in ${days} days. ${remedy}`,
  };
}
