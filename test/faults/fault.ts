/**
 * An entry of the catalogue: one fault, how it is injected and repaired, and what is expected of
 * it. Each expectation has a runner, which skips the faults that lack it:
 *
 *   symptom   test/faults/faults.verify.test.ts; also a row of docs/reference/faults.md
 *   chaos     `npm run chaos`, and the suites of test/chaos
 *   alerts    `npm run alerts` records a cluster, and test/alerts/alerts.test.ts applies the rules to it
 *
 * The lines of test/signals name faults, too.
 */
import type { ProblemCode } from '@kvstore/contract';
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
import type { Cluster } from '../support/cluster.ts';
import type { Need, FaultSite } from './site.ts';

export interface Fault {
  readonly name: string;
  /** Preparations before the cluster starts. Faults with the same needs may share a cluster. */
  readonly needs?: readonly Need[];
  /** The processes to hit. Default: none. */
  readonly victims?: Victims;
  /** Absent if `needs` cause the fault from the start. */
  readonly inject?: Injector;
  /** The repair leaves a trace, so no later fault may use the cluster. */
  readonly spoilsCluster?: boolean;
  readonly symptom?: Symptom;
  readonly chaos?: readonly ChaosRun[];
  readonly alerts?: AlertRun;
}

/** Chooses processes by name. Where several would do, `turn` cycles through them. */
export type Victims = (cluster: Cluster, turn: number) => Promise<readonly string[]>;

/** Resolves when the fault is in force, with its repair. A fault that passes by itself has none. */
export type Injector = (target: Target) => Promise<Repair | void>;

export type Repair = () => Promise<unknown>;

export interface Target {
  readonly site: FaultSite;
  readonly cluster: Cluster;
  readonly victims: readonly string[];
  readonly seed: number;
  /** Records a step, such as a signal, for the report of a chaos trial. */
  readonly note: (action: string, names: readonly string[]) => void;
}

/** The log line and metric of a fault, in the layout `services` with three nats-servers and automatic restarts. */
export interface Symptom {
  /** The fault in the words of the manual. */
  readonly title: string;
  readonly log: Log;
  /** The first line that reports the fault. A word in capitals is a placeholder, and … stands for more text. */
  readonly line: string;
  readonly metric: Metric;
  /** What the status lists until the repair. Absent if the fault passes by itself, or is harmless. */
  readonly problem?: ProblemCode;
  /** The symptom follows the repair of a fault that has lasted this long. */
  readonly repairAfterMs?: number;
  /** How many victims are hit, one after the other. Default: one. */
  readonly turns?: number;
}

export interface Log {
  /** Whose log has the line, in the words of the manual. */
  readonly title: string;
  /** One of these processes has to write the line, or the terminal of `npm run cluster` has to show it. */
  readonly writers: Observers | 'terminal';
}

export interface Metric {
  /** Markdown for the manual. */
  readonly title: string;
  /** Called before the injection. Returns a check of whether the metric shows the fault. */
  readonly observe: (target: Target) => Promise<() => Promise<boolean>>;
}

/** Chooses the processes at which a symptom is looked for. Called before the injection. */
export type Observers = (target: Target) => readonly string[] | Promise<readonly string[]>;

/** A scenario of `npm run chaos`: the fault under load, in a cluster that restarts no process by itself. */
export interface ChaosRun {
  /** Default: the name of the fault. */
  readonly name?: string;
  /** Milliseconds until the repair, or until every client has been served in spite of the fault. Default: 0. */
  readonly lasts?: number | 'until-served';
  readonly trials: number;
  readonly bounds: Bounds;
  /** Overrides `bounds` in the layout `nodes`. */
  readonly boundsOfNodes?: Bounds;
  /** The fault must cause no election. */
  readonly keepsTerm?: boolean;
  /** No client uses a gateway of the victims. */
  readonly clientsElsewhere?: boolean;
  /** Default: one. */
  readonly natsServers?: number;
  /** The only layout that has this scenario. Default: both. */
  readonly layout?: Layout;
  /** The layouts in which `npm run verify` has a trial, which should take only a few seconds. */
  readonly verifiedIn?: readonly Layout[];
}

/** Limits for a machine with nothing else to do. */
export interface Bounds {
  readonly gapMsP50?: number;
  /** The longest time between two acknowledged writes. */
  readonly gapMsMax: number;
  /** The longest single write. */
  readonly stallMsMax?: number;
  /** Requests of all trials that were refused, or whose outcome stayed unknown. */
  readonly failedMax?: number;
}

/** A recording of metrics. The fault is injected after half a minute, and never repaired. */
export interface AlertRun {
  /** The name of its file in test/alerts/testdata. Default: the name of the fault. */
  readonly name?: string;
  /** The alerts that have to fire, without the prefix `KVStore`. If there is none, no alert may fire. */
  readonly fires: readonly string[];
  /** Flags of `npm run cluster`. */
  readonly flags: readonly string[];
  readonly minutes: number;
}

/** Chooses the victims. The target records no steps. */
export async function targetOf(
  fault: Fault,
  site: FaultSite,
  { turn = 0, seed = 0 } = {},
): Promise<Target> {
  const { cluster } = site;
  const victims = (await fault.victims?.(cluster, turn)) ?? [];
  return { site, cluster, victims, seed, note: () => undefined };
}

/** Injects the fault, and repairs it when `during` has settled. */
export async function withFault(
  inject: Injector | undefined,
  target: Target,
  during: () => Promise<unknown> = () => Promise.resolve(),
): Promise<void> {
  const repair = await inject?.(target);
  try {
    await during();
  } finally {
    await repair?.();
  }
}
