/**
 * The short version of `npm run chaos`: every fault that takes less than a few seconds, once or twice.
 * What must not happen is checked as strictly as in the long one, except for elections. Times are
 * checked only against bounds that a slow machine keeps too.
 */
import { mkdtempSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
import { killLeftoverClusters } from '../support/cluster-process.ts';
import { ClusterOfTrials } from './cluster-of-trials.ts';
import { type Scenario, scenariosOf } from './scenarios.ts';
import { ELECTION } from './trial.ts';

const STOP_MS_MAX = 1_000;
const GAP_MS_MAX = 15_000;
/** Times the bound of a scenario, where that is more: a busy machine starts processes slowly. */
const BUSY_FACTOR = 3;
const OPERATIONS_MIN = 100;
const SEED = 100;
const ATTEMPTS_MAX = 3;

const KINDS: readonly string[] = ['kill', 'transfer', 'membership', 'replace', 'silence'];
/** In the other layout the same parts run. These hit a node as a whole, or what only a node has. */
const OF_NODES: readonly string[] = [
  'kill-leader',
  'kill-everything',
  'kill-leaders',
  'stop-leader-1000ms',
  'transfer',
  'replace',
  'silent-links-leader',
  'silent-leader',
  'busy-leader-500ms',
];

const SHORT: Readonly<Record<Layout, readonly Scenario[]>> = {
  services: scenariosOf('services').filter(
    ({ fault, natsServers }) =>
      natsServers === undefined &&
      (KINDS.includes(fault.kind) || (fault.kind === 'stop' && fault.forMs <= STOP_MS_MAX)),
  ),
  nodes: scenariosOf('nodes').filter(({ name }) => OF_NODES.includes(name)),
};

const evidence = mkdtempSync(join(tmpdir(), 'kvstore-chaos-report-'));
let failed = false;

afterAll(async () => {
  await killLeftoverClusters();
  if (!failed) rmSync(evidence, { recursive: true, force: true });
});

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

describe.each(['services', 'nodes'] as const)('in the layout %s', (layout) => {
  const trials = new ClusterOfTrials(join(evidence, layout), layout);
  afterAll(() => trials.stop());

  test.each(SHORT[layout])(
    '$name loses nothing, doubles nothing and recovers',
    async (scenario) => {
      const gapMsMax = Math.max(GAP_MS_MAX, BUSY_FACTOR * (scenario.bounds.gapMsMax ?? 0));
      for (let trial = 0; trial < (scenario.name === 'kill-leader' ? 2 : 1); trial++) {
        const { report, failure } = await runUndisturbed(trials, scenario, trial);
        failed ||= failure !== undefined;
        expect(failure).toBeUndefined();
        expect(report.operations).toBeGreaterThan(OPERATIONS_MIN);
        expect(report.figures.writeGapMs).toBeLessThan(gapMsMax);
      }
    },
  );
});
