/**
 * `npm run chaos -- [--trials N] [--only NAME] [--seed S] [--out DIR] [--layout L] [--mixed]`:
 * every scenario, or those whose name begins with NAME. Prints a table on stdout, and writes report.json
 * and the evidence of failed trials to DIR. The exit code is 1 after any violation or missed bound.
 *
 * `npm run chaos -- model SEEDS…` runs the model of the whole product instead.
 */
import { mkdirSync, mkdtempSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join, resolve } from 'node:path';
import { crash } from '@kvstore/std';
import { killLeftoverClusters } from '../support/cluster.ts';
import { killLeftovers } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { ClusterOfTrials } from './cluster-of-trials.ts';
import { mutatedProduct } from './model/mutants/mutated-product.ts';
import { CHECKOUT, installedProduct, type Product, upgradedProduct } from './model/product.ts';
import { describeSeed } from './model/report.ts';
import { runModel } from './model/seed-run.ts';
import {
  type ChaosOptions,
  type ModelOptions,
  parseChaosOptions,
  parseModelOptions,
  UsageError,
} from './options.ts';
import type { Scenario } from './scenarios.ts';
import { type ScenarioSummary, summarize, tableHead, tableRow } from './summary.ts';
import type { TrialResult } from './trial.ts';

const out = (text: string): boolean => process.stdout.write(`${text}\n`);
const notice = (text: string): boolean => process.stderr.write(`${text}\n`);

interface ScenarioResult {
  readonly summary: ScenarioSummary;
  readonly reports: readonly TrialResult[];
}

async function runScenario(
  trials: ClusterOfTrials,
  scenario: Scenario,
  options: ChaosOptions,
): Promise<ScenarioResult> {
  const reports: TrialResult[] = [];
  const count = options.trials ?? scenario.trials;
  for (let trial = 0; trial < count; trial++) {
    const { report, failure } = await trials.run(scenario, trial, options.seed + trial);
    const { checked: _checked, ...result } = report;
    const { writeGapMs, writeStallMs } = report.figures;
    reports.push(result);
    notice(
      `  ${scenario.name} ${trial + 1}/${count}: ${report.victims.join(' ')}, gap ` +
        `${writeGapMs.toFixed(0)} ms, longest write ${writeStallMs.toFixed(0)} ms`,
    );
    if (failure !== undefined) notice(`\n${failure}\n`);
  }
  return { summary: summarize(scenario, reports), reports };
}

function reportDirectory(given: string | undefined): string {
  const directory = resolve(given ?? mkdtempSync(join(tmpdir(), 'kvstore-chaos-report-')));
  mkdirSync(directory, { recursive: true });
  return directory;
}

async function productOf({ packageFolder, mutant, upgrades }: ModelOptions): Promise<Product> {
  if (upgrades) return upgradedProduct();
  if (packageFolder !== undefined) return installedProduct(resolve(packageFolder));
  if (mutant === undefined) return CHECKOUT;
  const folder = temporaryDirectory();
  process.once('exit', folder.remove);
  return mutatedProduct(mutant, folder.path);
}

async function runSeeds(options: ModelOptions): Promise<void> {
  const { seeds, out: given } = options;
  const directory = reportDirectory(given);
  const product = await productOf(options);
  const broken: number[] = [];
  for (const seed of seeds) {
    const report = await runModel(seed, product, directory);
    out(describeSeed(report));
    if (report.violations.length > 0) broken.push(seed);
  }
  out(`${seeds.length - broken.length} of ${seeds.length} seeds are clean`);
  if (broken.length > 0) notice(`the evidence of ${broken.join(' ')} is in ${directory}`);
  process.exitCode = broken.length > 0 ? 1 : 0;
}

async function runScenarios(options: ChaosOptions): Promise<void> {
  const directory = reportDirectory(options.out);
  const trials = new ClusterOfTrials(directory, options.layout, options.isMixed);
  const results: ScenarioResult[] = [];
  out(tableHead());
  try {
    for (const scenario of options.scenarios) {
      const result = await runScenario(trials, scenario, options);
      results.push(result);
      out(tableRow(result.summary));
    }
  } finally {
    await trials.stop();
    await killLeftoverClusters();
    const report = join(directory, 'report.json');
    writeFileSync(report, `${JSON.stringify({ seed: options.seed, results }, undefined, 2)}\n`);
    notice(`report: ${report}`);
  }
  const failed = results.some(({ summary }) => summary.broken > 0 || summary.missed.length > 0);
  process.exitCode = failed ? 1 : 0;
}

process.once('exit', () => {
  killLeftovers().catch(crash);
  killLeftoverClusters().catch(crash);
});
for (const signal of ['SIGINT', 'SIGTERM'] as const) {
  process.once(signal, () => {
    killLeftoverClusters()
      .then(() => process.exit(1))
      .catch(crash);
  });
}
try {
  const args = process.argv.slice(2);
  if (args[0] === 'model') await runSeeds(parseModelOptions(args.slice(1)));
  else await runScenarios(parseChaosOptions(args));
} catch (error) {
  if (!(error instanceof UsageError)) throw error;
  notice(error.message);
  process.exitCode = 2;
}
