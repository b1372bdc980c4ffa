/** Logs and metrics in which a fault shows. One definition gives both the words of the manual and the check. */
import type { Cluster } from '../support/cluster.ts';
import type { Log, Metric, Observers, Target } from './fault.ts';
import { followers } from './victims.ts';

export const atVictims: Observers = ({ victims }) => victims;
export const atLeader: Observers = async ({ cluster }) => [await cluster.leader()];
export const atFollowers: Observers = ({ cluster }) => followers(cluster, 0);
export const atEveryConsensus: Observers = ({ cluster }) => cluster.names('consensus');
export const atEveryService: Observers = ({ cluster }) =>
  cluster.names('consensus', 'storage', 'gateway');

export const TERMINAL: Log = { title: 'terminal of `npm run cluster`', writers: 'terminal' };
export const LOG_OF_LEADER: Log = { title: 'consensus of the leader', writers: atLeader };

export function grows(metric: string, at: Observers): Metric {
  return compared(`\`${metric}\` grows`, { metric, at }, (now, before) => now > before);
}

export function equals(metric: string, value: number, at: Observers, label?: string): Metric {
  return compared(`\`${metric}\` is ${value}`, { metric, at, label }, (now) => now === value);
}

export interface Series {
  readonly metric: string;
  readonly at: Observers;
  /** A label filter, such as `role="voter"`. Default: all series of the metric. */
  readonly label?: string | ((target: Target) => string) | undefined;
}

/** Compares the sum of a metric over the observers with its sum before the fault. */
export function compared(
  title: string,
  { metric, at, label }: Series,
  showsFault: (now: number, before: number) => boolean,
): Metric {
  return {
    title,
    async observe(target) {
      const names = await at(target);
      const filter = typeof label === 'function' ? label(target) : label;
      const read = (): Promise<number> => sumOf(target.cluster, names, metric, filter);
      const before = await read();
      return async () => showsFault(await read(), before);
    },
  };
}

/** The leader receives nothing from this part of some member. */
export function memberIsSilent(part: 'consensus' | 'storage'): Metric {
  const metric = 'kvstore_raft_member_silent';
  const series = { metric, at: atLeader, label: `part="${part}"` };
  return compared(`\`${metric}\` is 1`, series, (now) => now > 0);
}

/** One of the followers has been elected. */
export function followerLeads(title = '`kvstore_leader_elections_total` grows'): Metric {
  return {
    title,
    async observe(target) {
      const leads = await equals('kvstore_raft_is_leader', 1, atFollowers).observe(target);
      const wasElected = await grows('kvstore_leader_elections_total', atFollowers).observe(target);
      return async () => (await leads()) && wasElected();
    },
  };
}

/** A process that does not run, or lacks the metric, counts as 0. */
export async function sumOf(
  cluster: Cluster,
  names: readonly string[],
  metric: string,
  label = '',
): Promise<number> {
  const values = names.map((name) => cluster.metric(name, metric, label).catch(() => 0));
  return (await Promise.all(values)).reduce((total, value) => total + (value || 0), 0);
}
