/** The problems of regions, quotas and sinks. Each feature describes its own state. */
import { type Problem, problem } from '@kvstore/contract';
import type { FeatureStatus } from '../../operations/operation.ts';

export function* featureProblems(features: FeatureStatus, hasLeader: boolean): Iterable<Problem> {
  const { mirror, failover, isFailoverImpaired, active, quotas, sinks } = features;
  if (mirror?.detail) {
    const level = mirror.state === 'failing' || mirror.role === 'demoted' ? 'critical' : 'warning';
    yield problem('mirror', `Role ${mirror.role}: ${mirror.detail}`, { level });
  }
  if (isFailoverImpaired === true) yield problem('failover', `Failover: ${failover}`);
  for (const { namespace: subject, state, detail } of active ?? []) {
    const level = state === 'stopped' ? 'critical' : 'warning';
    const text = `Active-active namespace ${subject}: ${detail}`;
    if (detail) yield problem('active-active', text, { level, subject });
  }
  for (const { namespace: subject, warning, used_percent: used } of quotas ?? []) {
    const level = (used ?? 0) >= 100 ? 'critical' : 'warning';
    const remedy = `\`kvstore du -n ${subject}\` shows the largest prefixes, and \`kvstore quota set ${subject}\` changes the limits.`;
    if (warning) yield problem('quota', warning, { level, subject, remedy });
  }
  for (const { name: subject, state, detail } of sinks ?? []) {
    const isDelivering = state === 'running' || state === 'snapshot';
    // A sink that a user has paused has no `detail`.
    if (isDelivering || !detail) continue;
    // Without a leader no gateway can claim a sink, which says nothing about its destination.
    if (state === 'waiting' && !hasLeader) continue;
    yield problem('sink', `Sink ${subject} is ${state}: ${detail}`, { subject });
  }
}
