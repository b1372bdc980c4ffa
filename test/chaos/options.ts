/** Options of `npm run chaos`. */
import { parseArgs, type ParseArgsConfig } from 'node:util';
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
import { MUTANTS, type ProductMutant } from './model/mutants/catalogue.ts';
import { type Scenario, scenariosOf } from './scenarios.ts';

/** An invalid command line. Nothing was run. */
export class UsageError extends Error {}

export interface ChaosOptions {
  readonly scenarios: readonly Scenario[];
  /** Trials per scenario. If undefined, each scenario uses its own default. */
  readonly trials: number | undefined;
  readonly seed: number;
  readonly out: string | undefined;
  /** The same values as for `npm run cluster`. */
  readonly layout: Layout;
  /** Whether the cluster is halfway through an upgrade from the last release. */
  readonly isMixed: boolean;
}

export interface ModelOptions {
  readonly seeds: readonly number[];
  /** An installed package to test in place of the checkout. */
  readonly packageFolder: string | undefined;
  /** A seeded bug to build into the checkout's code. */
  readonly mutant: ProductMutant | undefined;
  /** Whether each seed begins with the last release, and upgrades it under load. */
  readonly upgrades: boolean;
  readonly out: string | undefined;
}

const TEXT = { type: 'string' } as const;
const FLAG = { type: 'boolean', default: false } as const;
const SEED_DEFAULT = 1;
const USAGE = [
  'usage: npm run chaos -- [--trials N] [--only NAME] [--seed S] [--out DIR] [--layout services|nodes] [--mixed]',
  '       npm run chaos -- model SEED|FIRST-LAST… [--package DIR | --mutant ID | --upgrade] [--out DIR]',
].join('\n');

/** Throws `UsageError`. */
export function parseChaosOptions(args: readonly string[]): ChaosOptions {
  const options = { trials: TEXT, only: TEXT, seed: TEXT, out: TEXT, layout: TEXT, mixed: FLAG };
  const { trials, only, seed, out, layout = 'services', mixed } = parse({ args, options }).values;
  if (layout !== 'services' && layout !== 'nodes') {
    throw new UsageError(`--layout takes services or nodes, not "${layout}"\n${USAGE}`);
  }
  return {
    scenarios: chosen(only, scenariosOf(layout)),
    trials: trials === undefined ? undefined : wholeNumber('--trials', trials),
    seed: seed === undefined ? SEED_DEFAULT : wholeNumber('--seed', seed),
    out,
    layout,
    isMixed: mixed,
  };
}

/** Parses the words after `model`. Throws `UsageError`. */
export function parseModelOptions(args: readonly string[]): ModelOptions {
  const options = { package: TEXT, mutant: TEXT, upgrade: FLAG, out: TEXT };
  const { values, positionals } = parse({ args, options, allowPositionals: true });
  if (positionals.length === 0) throw new UsageError(`name the seeds, such as 1-10\n${USAGE}`);
  const { package: packageFolder, mutant: id, upgrade: upgrades, out } = values;
  if ([packageFolder, id, upgrades].filter(Boolean).length > 1)
    throw new UsageError(`give only one of --package, --mutant and --upgrade\n${USAGE}`);
  const mutant = id === undefined ? undefined : mutantOf(id);
  return { seeds: positionals.flatMap(seedsOf), packageFolder, mutant, upgrades, out };
}

function mutantOf(id: string): ProductMutant {
  const mutant = MUTANTS.find((each) => each.id === id);
  if (mutant !== undefined) return mutant;
  const ids = MUTANTS.map((each) => each.id).join(', ');
  throw new UsageError(`no seeded bug is named "${id}"; there are ${ids}`);
}

function seedsOf(word: string): number[] {
  const [first = 0, last = first, ...more] = word
    .split('-')
    .map((end) => wholeNumber('a seed', end));
  if (last < first || more.length > 0)
    throw new UsageError(`"${word}" is no range of seeds\n${USAGE}`);
  return Array.from({ length: last - first + 1 }, (_, i) => first + i);
}

function parse<const Config extends ParseArgsConfig>(config: Config) {
  try {
    return parseArgs(config);
  } catch (error) {
    throw new UsageError(`${error instanceof Error ? error.message : String(error)}\n${USAGE}`);
  }
}

/** Selects by exact name, or else by prefix: `stop-leader` selects all three of its variants. */
function chosen(only: string | undefined, scenarios: readonly Scenario[]): readonly Scenario[] {
  if (only === undefined) return scenarios;
  const exact = scenarios.filter(({ name }) => name === only);
  const found = exact.length > 0 ? exact : scenarios.filter(({ name }) => name.startsWith(only));
  if (found.length > 0) return found;
  const names = scenarios.map(({ name }) => name).join(', ');
  throw new UsageError(`no scenario of this layout begins with "${only}"; there are ${names}`);
}

function wholeNumber(name: string, text: string): number {
  if (/^[1-9]\d{0,8}$/.test(text)) return Number(text);
  throw new UsageError(`${name} takes a positive whole number, not "${text}"\n${USAGE}`);
}
