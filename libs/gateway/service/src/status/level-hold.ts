/** The part of the status about `feature_level_limit`. */
import { featureView, type NodeStatus } from '@kvstore/cluster-client';
import { LEVEL_FEATURES } from '@kvstore/state-machine';

export interface LevelHold {
  /** The lowest limit of any gateway, or null if none has one. */
  readonly limit: number | null;
  /** What the levels that are held back would add. */
  readonly waiting: readonly string[];
}

/** `ownLimit` is that of the gateway that answers. */
export function levelHold(ownLimit: number | undefined, nodes: readonly NodeStatus[]): LevelHold {
  const { level = 0, participants } = featureView(nodes, undefined);
  const limits = participants.flatMap(({ isHeld, supportedLevel }) =>
    isHeld === true ? supportedLevel : [],
  );
  if (ownLimit !== undefined) limits.push(ownLimit);
  if (limits.length === 0) return { limit: null, waiting: [] };
  const limit = Math.min(...limits);
  const waiting = Object.entries(LEVEL_FEATURES)
    .filter(([needed]) => Number(needed) > Math.max(limit, level))
    .map(([needed, feature]) => `${feature} (level ${needed})`);
  return { limit, waiting };
}
