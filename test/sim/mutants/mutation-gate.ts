/**
 * Runs seeded bugs, each in a process of its own, until an invariant catches it. A bug that
 * survives the limit of seeds or minutes fails the gate. Controls, which break nothing, must
 * survive.
 */
import { spawnSync } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { fileURLToPath } from 'node:url';
import { UsageError } from '../arguments.ts';
import type { CampaignResult } from '../campaign.ts';
import { CONTROLS, MUTANTS, NOT_YET } from './catalogue.ts';
import type { Mutant } from './mutant.ts';

const MUTANT_SEEDS_MAX = 2_000;
const MUTANT_MINUTES_MAX = 10;
const CONTROL_SEEDS = 300;

const MAIN = fileURLToPath(new URL('../main.ts', import.meta.url));
const CAUGHT_AT = new URL('caught-at.json', import.meta.url);

export interface GateOptions {
  readonly firstSeed: number;
  /** Records which seed caught each bug, for `rotation.ts`. */
  readonly record: boolean;
  /** Runs only this bug, without the controls. */
  readonly only: string | undefined;
}

interface MutantVerdict {
  readonly caughtBy: string | undefined;
  readonly seeds: number;
}

function runMutant({ id, options = [] }: Mutant, firstSeed: number, seeds: number): MutantVerdict {
  const run = spawnSync(
    process.execPath,
    [
      '--conditions=kvstore-source',
      MAIN,
      '--json',
      ...options,
      '--mutant',
      id,
      '--seed',
      String(firstSeed),
      '--seeds',
      String(seeds),
      '--minutes',
      String(MUTANT_MINUTES_MAX),
    ],
    { encoding: 'utf8', maxBuffer: 1 << 26 },
  );
  if (run.status !== 0 && run.status !== 1) throw new Error(`${id}: ${run.stderr}`);
  const line = run.stdout.split('\n').find((each) => each.startsWith('{'));
  if (line === undefined) throw new Error(`${id}: ${run.stderr}`);
  const { totals, failure } = JSON.parse(line) as CampaignResult;
  return { seeds: totals.seeds, caughtBy: failure?.violation.invariant };
}

export function runGate(
  { firstSeed, record, only }: GateOptions,
  write: (line: string) => void,
): boolean {
  // Prints a row of a Markdown table.
  const tell = ({ id, title, options = [] }: Mutant, verdict: string, seeds: number): void => {
    const needs = options.length === 0 ? '' : ` (with \`${options.join(' ')}\`)`;
    write(`| ${id.padEnd(3)} | ${title}${needs} | ${verdict} | ${seeds} |`);
  };
  const mutants = MUTANTS.filter(({ id }) => only === undefined || id === only);
  if (mutants.length === 0) throw new UsageError(`no such mutant: ${only}`);
  write('| bug | what is wrong | caught by | seeds |');
  write('| --- | ------------- | --------- | ----- |');
  const found: Record<string, number> = {};
  for (const mutant of mutants) {
    const verdict = runMutant(mutant, firstSeed, MUTANT_SEEDS_MAX);
    tell(mutant, verdict.caughtBy ?? 'SURVIVED', verdict.seeds);
    if (verdict.caughtBy !== undefined) found[mutant.id] = firstSeed + verdict.seeds - 1;
  }
  write('');
  let accused = 0;
  for (const control of only === undefined ? CONTROLS : []) {
    const verdict = runMutant(control, firstSeed, CONTROL_SEEDS);
    tell(control, verdict.caughtBy === undefined ? 'a control' : 'ACCUSED', verdict.seeds);
    if (verdict.caughtBy !== undefined) accused += 1;
  }
  if (only === undefined) {
    for (const [id, why] of Object.entries(NOT_YET)) write(`${id.padEnd(7)} not yet: ${why}`);
  }
  const caught = Object.keys(found).length;
  write(`${caught} of ${mutants.length} seeded bugs were caught`);
  if (record) {
    const noted = only === undefined ? found : { ...caughtAt(), ...found };
    writeFileSync(CAUGHT_AT, `${JSON.stringify(noted, undefined, 2)}\n`);
  }
  return caught === mutants.length && accused === 0;
}

/** The seed that caught each bug in the last recorded run, which is a good place to start a search. */
export function caughtAt(): Readonly<Record<string, number>> {
  return JSON.parse(readFileSync(CAUGHT_AT, 'utf8')) as Record<string, number>;
}
