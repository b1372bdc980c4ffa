/**
 * Orders the changes that pass unique values to each other. A unit (a key, or a job) that takes a
 * value must not change before the unit that gives it up. Units that wait for each other in a cycle
 * must change at once. Pure, and without recursion, because a chain may be very long.
 */

/** Units that must change at once. Most cycles have only one. */
export type Cycle = readonly string[];
/** Cycles that are connected with each other, in the order in which they can change. */
export type Group = readonly Cycle[];

/** `givers` has, for each unit that takes a value, the units that give one up for it. */
export function orderExchanges(givers: ReadonlyMap<string, readonly string[]>): readonly Group[] {
  const parents = new Map<string, string>();
  const rootOf = (unit: string): string => {
    let at = unit;
    for (let parent = parents.get(at); parent !== undefined; parent = parents.get(at)) {
      const next = parents.get(parent) ?? parent;
      parents.set(at, next);
      at = next;
    }
    return at;
  };
  for (const [taker, units] of givers) {
    for (const giver of units) {
      const [one, other] = [rootOf(taker), rootOf(giver)];
      if (one !== other) parents.set(one, other);
    }
  }
  return [...Map.groupBy(cyclesOf(givers), ([unit = '']) => rootOf(unit)).values()];
}

interface Visit {
  readonly unit: string;
  /** The unit's position in the stack of units whose cycle is not complete. */
  readonly position: number;
  /** The lowest such position that the unit is known to reach. */
  lowest: number;
  nextGiver: number;
}

/** Tarjan's algorithm for strongly connected components. It yields givers before their takers. */
function* cyclesOf(givers: ReadonlyMap<string, readonly string[]>): Generator<Cycle> {
  /** Infinity once the unit's cycle was yielded. */
  const positions = new Map<string, number>();
  const open: string[] = [];
  const path: Visit[] = [];
  const enter = (unit: string): void => {
    const position = open.push(unit) - 1;
    positions.set(unit, position);
    path.push({ unit, position, lowest: position, nextGiver: 0 });
  };
  for (const first of givers.keys()) {
    if (!positions.has(first)) enter(first);
    for (let visit = path.at(-1); visit !== undefined; visit = path.at(-1)) {
      const giver = givers.get(visit.unit)?.[visit.nextGiver++];
      if (giver !== undefined) {
        const position = positions.get(giver);
        if (position === undefined) enter(giver);
        else visit.lowest = Math.min(visit.lowest, position);
        continue;
      }
      path.pop();
      const taker = path.at(-1);
      if (taker !== undefined) taker.lowest = Math.min(taker.lowest, visit.lowest);
      if (visit.lowest < visit.position) continue;
      const cycle = open.splice(visit.position);
      for (const unit of cycle) positions.set(unit, Infinity);
      yield cycle;
    }
  }
}
