/** The processes that a fault hits. In the layout `nodes`, the process of a part is its whole node. */
import type { Target, Victims } from './fault.ts';

type Part = 'consensus' | 'storage' | 'gateway' | 'nats';

export const leader: Victims = async (cluster) => [await cluster.leader()];

export const followers: Victims = async (cluster) => {
  const leads = await cluster.leader();
  return cluster.processesOf('consensus').filter((name) => name !== leads);
};

export const follower: Victims = oneOf(followers);

/** All processes of a follower's node. */
export const followerNode: Victims = async (cluster, turn) => {
  const [consensus] = await follower(cluster, turn);
  return node(cluster.member(consensus as string).node as string)(cluster, turn);
};

/** The supervisor does not report a process that ends again within seconds of its start. */
export const longestRunningFollower: Victims = async (cluster, turn) => {
  const starts = (await followers(cluster, turn)).map(async (name) => ({
    name,
    seconds: await cluster.metric(name, 'process_start_time_seconds'),
  }));
  const oldestFirst = (await Promise.all(starts)).toSorted((a, b) => a.seconds - b.seconds);
  return oldestFirst.slice(0, 1).map(({ name }) => name);
};

/** In a cluster of nodes this is a follower, because the leader has faults of its own. */
export const storage: Victims = (cluster, turn) =>
  (cluster.names('node').length > 0 ? follower : oneOf(every('storage')))(cluster, turn);

export function every(...parts: readonly Part[]): Victims {
  return (cluster) => Promise.resolve(cluster.processesOf(...parts));
}

export const everyProcess: Victims = every('consensus', 'storage', 'gateway', 'nats');

export function oneOf(candidates: Victims): Victims {
  return async (cluster, turn) => {
    const names = await candidates(cluster, turn);
    return [names[turn % names.length] as string];
  };
}

/** All processes of the node with this name. */
export function node(name: string): Victims {
  return ({ file }) =>
    Promise.resolve(file.processes.filter((each) => each.node === name).map((each) => each.name));
}

/** The same target with other victims. */
export function aimedAt(target: Target, ...victims: readonly string[]): Target {
  return { ...target, victims };
}

/** The name of the first victim's node. */
export function nodeOf({ cluster, victims }: Target): string {
  return cluster.member(victims[0] as string).node as string;
}
