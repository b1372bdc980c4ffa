/** The problems that the members' processes and this gateway have found in their surroundings. */
import type { NodeStatus } from '@kvstore/cluster-client';
import { type Problem, problem } from '@kvstore/contract';
import { roughDuration } from '@kvstore/std';
import type { GatewayIdentity } from '../cluster-status.ts';

const LOG_TIME_TOLERANCE_MS = 60_000;

/** Keys, secrets, certificates, host names and nats-servers. */
export function processProblems(
  identity: GatewayIdentity,
  nodes: readonly NodeStatus[],
): readonly Problem[] {
  const reports = [
    ...nodes.flatMap(({ node, consensus, storage }) => [
      { member: node, warnings: consensus?.warnings },
      { member: node, warnings: storage?.warnings },
    ]),
    { member: identity.gateway, warnings: identity.warnings?.() },
  ];
  const problems = reports.flatMap(({ member, warnings = [] }) =>
    warnings.map(({ topic, text }) => problem(topic, text, { member })),
  );
  // The services of one node often report the same.
  return [...new Map(problems.map((each) => [`${each.member} ${each.text}`, each])).values()];
}

export function* clockProblems(nodes: readonly NodeStatus[]): Iterable<Problem> {
  for (const { name, aheadMs } of nodes.flatMap(({ consensus }) => consensus?.wrongClocks ?? [])) {
    const offset = `${roughDuration(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead' : 'behind'}`;
    yield problem('wrong-clock', `the clock of ${name} is ${offset}`, { member: name });
  }
  const leader = nodes.find(({ consensus }) => consensus?.role === 'leader');
  const aheadMs = leader?.consensus?.time?.aheadMs ?? 0;
  if (aheadMs <= LOG_TIME_TOLERANCE_MS) return;
  yield problem(
    'log-time-ahead',
    `log time, which timestamps keys and backups, is ${roughDuration(aheadMs)} ahead of the clocks`,
  );
}

export function* otherStoreProblems(nodes: readonly NodeStatus[]): Iterable<Problem> {
  for (const { node: member, consensus } of nodes) {
    if (consensus?.otherStore === undefined) continue;
    const text = `another store is running (OTHER_STORE): ${consensus.otherStore}`;
    yield problem('other-store', text, { level: 'critical', member });
  }
}
