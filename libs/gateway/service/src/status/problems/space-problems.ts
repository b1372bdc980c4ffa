/** Disks that are full, work that lacks space, and resources that are running out. */
import {
  failedWriteMessage,
  fullStoreMessage,
  type NodeStatus,
  ownWorkOf,
  wayOut,
} from '@kvstore/cluster-client';
import {
  type CapacityStatus,
  describeShortage,
  type Problem,
  problem,
  SpaceLevel,
} from '@kvstore/contract';

/** A threshold is reported this many days before it is expected to be reached. */
const SOON_DAYS = 30;
const RESOURCES = {
  storage: { code: 'disk-capacity', name: 'its disk' },
  requests: { code: 'request-capacity', name: 'its request capacity' },
} as const;

export function* spaceProblems(nodes: readonly NodeStatus[]): Iterable<Problem> {
  const refusal = fullStoreMessage(nodes) ?? failedWriteMessage(nodes);
  if (refusal === undefined) {
    for (const { node: member } of nodes.filter(isNearlyFull)) {
      const text = 'the disk is too full for more data, but a majority still has room';
      yield problem('disk-low', text, { member, remedy: wayOut(nodes) });
    }
  } else {
    yield problem('writes-refused', refusal.cause, { level: 'critical', remedy: refusal.remedy });
  }
  for (const { name, shortage, isAlwaysShown, remedy } of ownWorkOf(nodes)) {
    if (shortage) yield problem('work-waits', describeShortage(name, shortage), { remedy });
    else if (isAlwaysShown === true) yield problem('work-runs', `${name} is running`, { remedy });
  }
}

export function* capacityProblems(capacity: readonly CapacityStatus[]): Iterable<Problem> {
  for (const { node: member, resource, level, used_percent, warning_in_days: days } of capacity) {
    const { code, name } = RESOURCES[resource];
    if (level !== 'ok') {
      yield problem(code, `uses ${used_percent} % of ${name}`, { level, member });
    } else if (days !== null && days <= SOON_DAYS) {
      const text = `will reach the warning threshold for ${name} in ${days} days`;
      yield problem(code, text, { member });
    }
  }
}

function isNearlyFull({ consensus }: NodeStatus): boolean {
  return consensus?.space !== undefined && consensus.space.level >= SpaceLevel.low;
}
