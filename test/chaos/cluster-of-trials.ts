/**
 * The cluster that trials share, in a temporary directory of its own. After a violation it is thrown
 * away, since what went wrong may go on; the next trial gets a new one.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
import { ClusterProcess } from '../support/cluster-process.ts';
import { keepEvidence } from './evidence.ts';
import { Network } from './network/network.ts';
import { preloaded } from './preloaded/preloaded.ts';
import type { Scenario } from './scenarios.ts';
import { runTrial, type TrialReport } from './trial.ts';

interface Running {
  readonly setup: string;
  readonly cluster: ClusterProcess;
  readonly network: Network | undefined;
}

export class ClusterOfTrials {
  readonly #evidence: string;
  readonly #layout: Layout;
  #running: Running | undefined;

  /** What is left of trials that failed or were too slow is kept below `evidence`. */
  constructor(evidence: string, layout: Layout = 'services') {
    this.#evidence = evidence;
    this.#layout = layout;
  }

  /** `failure` is what to read when the trial broke something. */
  async run(
    scenario: Scenario,
    trial: number,
    seed: number,
  ): Promise<{ readonly report: TrialReport; readonly failure: string | undefined }> {
    if (this.#running?.setup !== setupOf(scenario)) await this.stop();
    const running = (this.#running ??= await start(scenario, this.#layout));
    const { cluster, network } = running;
    const report = await runTrial({ cluster, network, scenario, trial, seed });
    const isBroken = report.violations.length > 0;
    const { gapMsMax, stallMsMax = Infinity } = scenario.bounds;
    const { writeGapMs, writeStallMs } = report.figures;
    const isSlow = writeGapMs > gapMsMax || writeStallMs > stallMsMax;
    const found = isBroken || isSlow ? keepEvidence(this.#evidence, cluster.dataDir, report) : '';
    if (!isBroken) return { report, failure: undefined };
    await this.stop();
    return { report, failure: found };
  }

  /** Ends the cluster and removes its data. */
  async stop(): Promise<void> {
    const running = this.#running;
    this.#running = undefined;
    if (running === undefined) return;
    await running.cluster.stop();
    await running.network?.stop();
    rmSync(running.cluster.dataDir, { recursive: true, force: true });
  }
}

/** Trials of one setup share a cluster. */
function setupOf({ natsServers = 1, needs }: Scenario): string {
  return `${natsServers} ${needs}`;
}

/** Without restarts by itself: when a process comes back is the scenario's to say. */
async function start(scenario: Scenario, layout: Layout): Promise<Running> {
  const { natsServers = 1, needs } = scenario;
  const network = needs === 'network' ? await Network.start() : undefined;
  const env = network?.env ?? (needs === 'stalls' ? preloaded('stalls.ts') : {});
  const dataDir = mkdtempSync(join(tmpdir(), 'kvstore-chaos-'));
  const args = ['--no-restart', '--layout', layout, '--nats', String(natsServers)];
  const cluster = await ClusterProcess.start({
    dataDir,
    env,
    args: [...args, ...(network?.args ?? [])],
  });
  return { setup: setupOf(scenario), cluster, network };
}
