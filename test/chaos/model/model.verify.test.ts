/** Seeds of the model as tests. CI has fixed ones, and the nightly run adds new ones. */
import { mkdtempSync, readdirSync, rmSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { IS_CI, runSeed } from '@kvstore/testing';
import { MODELLED_OPERATIONS } from './actions/catalogue.ts';
import { CHOICES, circumstancesOf } from './circumstances.ts';
import { CHECKOUT } from './product.ts';
import { recordCalls } from './reach/client-methods.ts';
import { unusedNames } from './reach/reach.ts';
import { describeSeed } from './report.ts';
import { runModel } from './seed-run.ts';

const CI_SEEDS = [16, 23, 30, 32, 35, 165, 568, 747];
const NEW_SEEDS = 20;
const SEED_MS_MAX = 1_800_000;

const newSeeds = Array.from({ length: NEW_SEEDS }, (_, i) => 100 * runSeed() + i);
const succeeded = new Set<string>();
const [calledMethods, usedFields] = [new Set<string>(), new Set<string>()];
let evidence: string;

beforeAll(() => void (evidence = mkdtempSync(join(tmpdir(), 'kvstore-chaos-report-'))));
afterAll(() => {
  if (readdirSync(evidence).length === 0) rmSync(evidence, { recursive: true });
});

test('the seeds of CI have every value of every circumstance', () => {
  for (const name of Object.keys(CHOICES) as (keyof typeof CHOICES)[]) {
    const drawn = CI_SEEDS.map((seed) => circumstancesOf(seed)[name]);
    expect(new Set(drawn)).toEqual(new Set<unknown>(CHOICES[name]));
  }
});

test.each(IS_CI ? CI_SEEDS : [...CI_SEEDS, ...newSeeds])(
  'seed %d keeps all rules',
  async (seed) => {
    const stopRecording = recordCalls(calledMethods);
    const report = await runModel(seed, CHECKOUT, evidence).finally(stopRecording);
    for (const path of report.history.usedFields) usedFields.add(path);
    for (const { name, code } of report.history.calls) if (code === 'OK') succeeded.add(name);
    if (report.violations.length > 0)
      throw new Error(`${describeSeed(report)}\nkept in ${evidence}`);
  },
  SEED_MS_MAX,
);

test('each operation of the model has succeeded in one of these seeds', () => {
  expect(MODELLED_OPERATIONS.filter((name) => !succeeded.has(name))).toEqual([]);
});

test('these seeds have used each method of the client and each field of a request, except those in reach.ts', () => {
  expect(unusedNames(calledMethods, usedFields)).toEqual([]);
});
