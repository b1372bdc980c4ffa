/**
 * Builds warnings for the clocks that the leader has found to be skewed, and for a log time that is
 * ahead of the clocks.
 */
import type { NodeStatus } from '@kvstore/cluster-client';
import { roughDuration } from '@kvstore/std';

const TOLERANCE_MS = 60_000;

export function wrongClocks(nodes: readonly NodeStatus[]): readonly string[] {
  const lines = nodes
    .flatMap(({ consensus }) => consensus?.wrongClocks ?? [])
    .map(
      ({ name, aheadMs }) =>
        `the clock of ${name} is ${roughDuration(Math.abs(aheadMs))} ${aheadMs > 0 ? 'ahead' : 'behind'}`,
    );
  const logTimeAheadMs =
    nodes.find(({ consensus }) => consensus?.role === 'leader')?.consensus?.time?.aheadMs ?? 0;
  if (logTimeAheadMs <= TOLERANCE_MS) return lines;
  return [
    ...lines,
    `log time, which timestamps keys and backups, is ${roughDuration(logTimeAheadMs)} ahead of the clocks: see kvstore docs clocks`,
  ];
}
