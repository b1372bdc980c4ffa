/**
 * One trial: load, fault, heal, quiet, then the checks.
 *
 * Checked after every trial: the history keeps the rules of the model; all storages have applied the
 * same entries; no process ended that was not killed.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import { SeededRandom } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import type { ClusterFile, Cluster } from '../support/cluster.ts';
import { withThreadStarts } from '../support/gateway-threads.ts';
import { type Target, targetOf, withFault } from '../faults/fault.ts';
import type { FaultSite } from '../faults/site.ts';
import { type FaultFigures, figuresSince } from './figures.ts';
import { Load } from './load.ts';
import { type CheckedHistory, describeViolations } from './model/report.ts';
import { Administrator } from './model/store/administrator.ts';
import type { Scenario } from './scenarios.ts';

export interface TrialOptions {
  readonly site: FaultSite;
  readonly scenario: Scenario;
  readonly trial: number;
  readonly seed: number;
}

/** A step of the injection or the repair. */
export interface FaultEvent {
  /** The time of the step, on the history's clock. */
  readonly at: number;
  readonly action: string;
  readonly names: readonly string[];
}

export interface TrialReport {
  readonly scenario: string;
  readonly trial: number;
  readonly seed: number;
  readonly victims: readonly string[];
  readonly operations: number;
  readonly figures: FaultFigures;
  /** The time from the signal until every client was served and the victims had recovered. */
  readonly recoveredMs: number;
  /** Any violation fails the run. Time bounds are checked separately, over all trials of a scenario. */
  readonly violations: readonly string[];
  readonly events: readonly FaultEvent[];
  readonly checked: CheckedHistory;
}

/** A report without its history, which is dropped once the evidence is saved. */
export type TrialResult = Omit<TrialReport, 'checked'>;

/** The prefix of the message for a violation of `keepsTerm`. */
export const ELECTION = 'there was an election';

/** The delay before the fault is random, so that its timing varies relative to heartbeats and ticks. */
const BEFORE_MS_MIN = 300;
const BEFORE_MS_SPREAD = 300;
const recoveryMsMax = (): number => withThreadStarts(30_000);
/** How long a fault stays after every client was served in spite of it. */
const SERVED_MS = 700;
/** The load continues this long after recovery, because a returning member may still cause disruption. */
const AFTER_MS = 500;
/**
 * A shorter history would prove little, so a trial on a slow machine continues until it has more
 * operations.
 */
const OPERATIONS_MIN = 100;

export async function runTrial({
  site,
  scenario,
  trial,
  seed,
}: TrialOptions): Promise<TrialReport> {
  const violations: string[] = [];
  const events: FaultEvent[] = [];
  const { fault, lasts = 0 } = scenario;
  const target = await targetOf(fault, site, { turn: trial, seed });
  const { cluster, victims } = target;
  const before = await termOf(cluster);
  const folder = `${scenario.name}-${trial}-${seed}/`;
  const administrator = () => new Administrator(cluster.file, {});
  const initial = await administrator().snapshot(folder);
  const load = new Load({
    gateways: gatewaysFor(scenario, cluster, victims),
    folder,
    initial,
    seed,
  });
  const { history } = load;
  const untilServed = () => load.untilServed(recoveryMsMax());
  let faultAt = performance.now();
  let recoveredAt = faultAt;
  try {
    await untilServed();
    await sleep(BEFORE_MS_MIN + new SeededRandom(seed).below(BEFORE_MS_SPREAD));
    faultAt = performance.now();
    const note: Target['note'] = (action, names) =>
      events.push({ at: performance.now(), action, names });
    await withFault(fault.inject, { ...target, note }, async () => {
      if (lasts === 'until-served') await untilServed();
      await sleep(lasts === 'until-served' ? SERVED_MS : lasts);
    });
    await untilServed();
    await untilWhole(cluster);
    recoveredAt = performance.now();
    await sleep(AFTER_MS);
    const hasEnough = (): boolean => history.calls.length > OPERATIONS_MIN;
    await eventually(`more than ${OPERATIONS_MIN} operations`, hasEnough, recoveryMsMax());
  } catch (error) {
    violations.push(`not recovered: ${message(error)}`);
  }
  await load.stop();
  violations.push(...(await stateViolations(cluster)));
  const checked = await load.check(administrator());
  violations.push(...describeViolations(checked));
  const after = await termOf(cluster);
  if (scenario.keepsTerm === true && after !== before) {
    violations.push(`${ELECTION}: term ${before} became ${after}`);
  }
  return {
    scenario: scenario.name,
    trial,
    seed,
    victims,
    operations: history.calls.length,
    figures: figuresSince(faultAt, history.calls),
    recoveredMs: recoveredAt - faultAt,
    violations,
    events,
    checked,
  };
}

function gatewaysFor(
  { clientsElsewhere = false }: Scenario,
  { file }: Cluster,
  victims: readonly string[],
): ClusterFile['gateways'] {
  return file.gateways.filter(({ node = '' }) => !(clientsElsewhere && victims.includes(node)));
}

async function termOf(cluster: Cluster): Promise<number | null | undefined> {
  return (await cluster.status()).groups[0]?.term;
}

/** Waits until every member takes part again. */
export async function untilWhole(cluster: Cluster): Promise<void> {
  await cluster.untilReady(recoveryMsMax());
  await eventually(
    'every member takes part',
    async () => {
      const [group] = (await cluster.status()).groups;
      const members = group?.members ?? [];
      return (
        members.length > 0 &&
        members.every(
          (each) => each.raft_state !== null && each.healthy && each.storage?.healthy === true,
        )
      );
    },
    recoveryMsMax(),
  );
}

export async function stateViolations(cluster: Cluster): Promise<readonly string[]> {
  const ended = cluster.file.processes.filter(({ state }) => state === 'exited');
  const violations = ended.map(({ name }) => `${name} has ended by itself`);
  try {
    await cluster.untilEqual(recoveryMsMax());
  } catch (error) {
    const status = await cluster.status().catch(message);
    violations.push(`${message(error)}: ${JSON.stringify(status)}`);
  }
  return violations;
}

function message(error: unknown): string {
  return error instanceof Error ? error.message : String(error);
}
