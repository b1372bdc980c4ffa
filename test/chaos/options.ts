/** Options of `npm run chaos`. */
import { parseArgs } from 'node:util';
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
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
}

const SEED_DEFAULT = 1;
const USAGE =
  'usage: npm run chaos -- [--trials N] [--only NAME] [--seed S] [--out DIR] [--layout services|nodes]';

/** Throws `UsageError`. */
export function parseChaosOptions(args: readonly string[]): ChaosOptions {
  const { trials, only, seed, out, layout = 'services' } = parse(args);
  if (layout !== 'services' && layout !== 'nodes') {
    throw new UsageError(`--layout takes services or nodes, not "${layout}"\n${USAGE}`);
  }
  return {
    scenarios: chosen(only, scenariosOf(layout)),
    trials: trials === undefined ? undefined : wholeNumber('--trials', trials),
    seed: seed === undefined ? SEED_DEFAULT : wholeNumber('--seed', seed),
    out,
    layout,
  };
}

function parse(args: readonly string[]) {
  const option = { type: 'string' } as const;
  try {
    const options = { trials: option, only: option, seed: option, out: option, layout: option };
    return parseArgs({ args: [...args], options, allowPositionals: false }).values;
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
