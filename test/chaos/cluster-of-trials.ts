/**
 * The cluster that trials share. After a violation it is thrown away, since the problem may
 * persist; the next trial gets a new one.
 */
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
import { SharedSite } from '../faults/shared-site.ts';
import { keepEvidence } from './evidence.ts';
import { halfUpgraded } from './half-upgraded.ts';
import { type Scenario, setupOf } from './scenarios.ts';
import { runTrial, type TrialReport } from './trial.ts';

export class ClusterOfTrials {
  readonly #evidence: string;
  readonly #layout: Layout;
  readonly #isMixed: boolean;
  readonly #shared = new SharedSite();

  /** The evidence of trials that failed or were too slow is kept below `evidence`. */
  constructor(evidence: string, layout: Layout = 'services', isMixed = false) {
    this.#evidence = evidence;
    this.#layout = layout;
    this.#isMixed = isMixed;
  }

  /** If the trial broke something, `failure` in the result describes it. */
  async run(
    scenario: Scenario,
    trial: number,
    seed: number,
  ): Promise<{ readonly report: TrialReport; readonly failure: string | undefined }> {
    const setup = setupOf(scenario, this.#layout);
    const site = await this.#shared.with(this.#isMixed ? halfUpgraded(setup) : setup);
    const report = await runTrial({ site, scenario, trial, seed });
    const isBroken = report.violations.length > 0;
    const { gapMsMax, stallMsMax = Infinity } = scenario.bounds;
    const { writeGapMs, writeStallMs } = report.figures;
    const isSlow = writeGapMs > gapMsMax || writeStallMs > stallMsMax;
    const { dataDir } = site.cluster;
    const found = isBroken || isSlow ? keepEvidence(this.#evidence, dataDir, report) : '';
    if (isBroken || scenario.fault.spoilsCluster === true) await this.stop();
    return { report, failure: isBroken ? found : undefined };
  }

  /** Ends the cluster and removes its data. */
  stop(): Promise<void> {
    return this.#shared.stop();
  }
}
