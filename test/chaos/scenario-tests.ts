/**
 * Scenarios of `npm run chaos` as tests, with one or two trials each. Everything but elections is
 * checked as strictly as there. Times are checked only against bounds that a slow machine also
 * meets.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
import { killLeftoverClusters } from '../support/cluster.ts';
import { withThreadStarts } from '../support/gateway-threads.ts';
import { ClusterOfTrials } from './cluster-of-trials.ts';
import { type Scenario, scenariosOf } from './scenarios.ts';
import { ELECTION } from './trial.ts';

const GAP_MS_MAX = 15_000;
/**
 * Multiplies the bound of a scenario, if that gives a higher limit, because a busy machine starts
 * processes slowly.
 */
const BUSY_FACTOR = 3;
const SEED = 100;
const ATTEMPTS_MAX = 3;

/** The scenarios that CI runs on each commit. */
export const SHORT_RUN: readonly string[] = [
  'kill-leader',
  'kill-everything',
  'stop-leader-1000ms',
  'silent-leader',
];

/** Defines a test for each chosen scenario that is verified in this layout. */
export function testScenarios(layout: Layout, isChosen: (scenario: Scenario) => boolean): void {
  const scenarios = scenariosOf(layout).filter(
    (scenario) => scenario.verifiedIn?.includes(layout) === true && isChosen(scenario),
  );

  describe(`in the layout ${layout}`, () => {
    let evidence: string;
    let trials: ClusterOfTrials;
    let hasFailed = false;

    beforeAll(() => {
      evidence = mkdtempSync(join(tmpdir(), 'kvstore-chaos-report-'));
      trials = new ClusterOfTrials(evidence, layout);
    });
    afterAll(async () => {
      await trials.stop();
      await killLeftoverClusters();
      if (!hasFailed) rmSync(evidence, { recursive: true, force: true });
    });

    test.each(scenarios)(
      '$name loses nothing, duplicates nothing and recovers',
      async (scenario) => {
        const gapMsMax = withThreadStarts(
          Math.max(GAP_MS_MAX, BUSY_FACTOR * scenario.bounds.gapMsMax),
        );
        for (let trial = 0; trial < (scenario.name === 'kill-leader' ? 2 : 1); trial++) {
          const { report, failure } = await runUndisturbed(trials, scenario, trial);
          hasFailed ||= failure !== undefined;
          expect(failure).toBeUndefined();
          expect(report.figures.writeGapMs).toBeLessThan(gapMsMax);
        }
      },
    );
  });
}

/**
 * On a busy machine a leader may step down because its disk is slow, whatever the fault is. So a trial
 * whose only violation is an election is repeated. This can hide a fault that causes an election only
 * now and then: `npm run chaos` finds those, because it repeats no trial that has failed.
 */
async function runUndisturbed(trials: ClusterOfTrials, scenario: Scenario, trial: number) {
  for (let attempt = 1; ; attempt++) {
    const result = await trials.run(scenario, trial, SEED + trial);
    const { violations } = result.report;
    const isOnlyElection = violations.length === 1 && violations[0]?.startsWith(ELECTION) === true;
    if (!isOnlyElection || attempt === ATTEMPTS_MAX) return result;
  }
}
