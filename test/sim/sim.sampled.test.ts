/** Simulated clusters, a few in every test run, and seeded bugs; `npm run sim` runs any number. */
import { spawn } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { amount, longTest, runSeed } from '@kvstore/testing';
import type { CampaignResult } from './campaign.ts';
import { MUTANTS } from './mutants/catalogue.ts';
import { applyEdit, StaleMutantError } from './mutants/mutant.ts';
import { caughtAt } from './mutants/mutation-gate.ts';
import { turnOf } from './mutants/rotation.ts';
import { FaultClass } from './world/faults/fault-atlas.ts';

const ROOT = join(import.meta.dirname, '../..');
const SEEDS = amount(6, 500, 100);
/** Every hundredth seed is run twice. */
const FIRST_SEED = amount(95, 1);
/**
 * Ends a run that hangs. The limit is generous, because the seeds share the CPU with the clusters
 * of other tests.
 */
const RUN_MS_MAX = 1_800_000;

type Printed = CampaignResult & { readonly unseen: readonly string[] };

async function simulate(
  ...args: readonly string[]
): Promise<{ readonly status: number | null; readonly result: Printed }> {
  const command = ['--conditions=kvstore-source', 'test/sim/main.ts', '--json', ...args];
  const run = spawn(process.execPath, command, { cwd: ROOT, timeout: RUN_MS_MAX });
  let [output, errors] = ['', ''];
  run.stdout.setEncoding('utf8').on('data', (text: string) => (output += text));
  run.stderr.setEncoding('utf8').on('data', (text: string) => (errors += text));
  const status = await new Promise<number | null>((resolve) => void run.on('close', resolve));
  const line = output.split('\n').find((each) => each.startsWith('{'));
  if (line === undefined) throw new Error(`no result: ${errors}`);
  return { status, result: JSON.parse(line) as Printed };
}

/** Extracts the arguments from the command that a failure prints. */
function argumentsOf(command: string): readonly string[] {
  return command.split(' -- ')[1]?.split(' ') ?? [];
}

test(
  'no invariant breaks, every fault is injected, and two runs of a seed leave the same trace',
  async () => {
    const { status, result } = await simulate(
      '--seed',
      String(FIRST_SEED),
      '--seeds',
      String(SEEDS),
    );
    expect(result.failure?.message).toBeUndefined();
    expect(status).toBe(0);
    expect(result.totals).toMatchObject({ seeds: SEEDS, repeated: amount(1, 5, 1) });
    // Rare faults need all 500 seeds.
    expect(result.unseen.slice(0, amount(0, Infinity, 0))).toEqual([]);
  },
  RUN_MS_MAX,
);

test(
  'seed 1: a member is killed after a synced write, and that record is damaged',
  async () => {
    const { status, result } = await simulate('--last-group', '--seed', '1');
    expect(result.failure?.message).toBeUndefined();
    expect(status).toBe(0);
    // If this fails, the seed no longer reaches that moment: use `--last-group` to find a seed that
    // does.
    expect(result.totals.faults[FaultClass.lastGroupLost]).toBeGreaterThan(0);
  },
  RUN_MS_MAX,
);

test('every seeded bug changes code that is there, exactly once, and has been caught', () => {
  for (const { id, edits } of MUTANTS) {
    for (const edit of edits) {
      const source = readFileSync(join(ROOT, edit.file), 'utf8');
      expect(applyEdit(source, edit, id)).not.toBe(source);
    }
  }
  const gone = { file: 'a.ts', find: 'gone', replace: '' };
  expect(() => applyEdit('the code', gone, 'M0')).toThrow(StaleMutantError);
  expect(Object.keys(caughtAt()).sort()).toEqual(MUTANTS.map(({ id }) => id).sort());
});

longTest().each(turnOf(runSeed()))(
  'the seeded bug $mutant.id is caught',
  async ({ mutant, firstSeed, seeds }) => {
    const range = ['--seed', String(firstSeed), '--seeds', String(seeds)];
    const { status, result } = await simulate(
      '--mutant',
      mutant.id,
      ...(mutant.options ?? []),
      ...range,
    );
    expect(`${mutant.id} ${status}`).toBe(`${mutant.id} 1`);
    const { failure } = result;
    const again = await simulate(...argumentsOf(failure?.command ?? ''));
    expect(again.result.failure?.message).toBe(failure?.message);
  },
  RUN_MS_MAX,
);
