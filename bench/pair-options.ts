/** The options that every comparison of two clusters has. */
import type { Layout } from '../apps/supervisor/src/cli/arguments.ts';
import { requireTools } from './load/tool.ts';
import { SMALL_VALUES, Values } from './load/values.ts';
import { toolsOf, WORK_GROUPS, works } from './load/works.ts';
import { layoutOption, type parseOptions, positiveInteger, UsageError } from './options.ts';
import type { PairsOptions } from './pairs.ts';

export const PAIR_OPTIONS = {
  seconds: { type: 'string', default: '8' },
  values: { type: 'string', default: SMALL_VALUES.name },
  rounds: { type: 'string', default: '3' },
  // The warm-up is long, because a process that is woken 350 times a second has its hot functions
  // compiled late.
  'warm-up': { type: 'string', default: '15' },
  clients: { type: 'string', default: '1' },
  only: { type: 'string', multiple: true },
  'no-counts': { type: 'boolean', default: false },
  tls: { type: 'boolean', default: false },
  layout: { type: 'string', default: 'services' },
  follower: { type: 'boolean', default: false },
  env: { type: 'string', multiple: true },
} as const;

export interface ClusterPairOptions extends PairsOptions {
  /** Both clusters use TLS and require authentication. */
  readonly tls: boolean;
  readonly layout: Layout;
  readonly values: Values;
  /** Our clients connect to the gateway on a follower node. */
  readonly atFollower: boolean;
}

/** Also throws when a load generator for the chosen workloads is missing. */
export function readPairOptions(
  given: ReturnType<typeof parseOptions<typeof PAIR_OPTIONS>>,
): ClusterPairOptions {
  const only = given.only?.flatMap((names) => names.split(','));
  const known = new Set([...WORK_GROUPS, ...works.map(({ name }) => name)]);
  const unknown = only?.find((name) => !known.has(name));
  if (unknown !== undefined) {
    throw new UsageError(`--only takes ${[...known].join(', ')}, not "${unknown}"`);
  }
  const chosen = works.filter(
    ({ name, group }) => only === undefined || only.includes(name) || only.includes(group),
  );
  requireTools(toolsOf(chosen));
  return {
    seconds: positiveInteger('seconds', given.seconds),
    rounds: positiveInteger('rounds', given.rounds),
    warmUpSeconds: positiveInteger('warm-up', given['warm-up']),
    works: chosen,
    clientsFactor: positiveInteger('clients', given.clients, 2),
    counts: !given['no-counts'],
    tls: given.tls,
    layout: layoutOption(given.layout),
    values: Values.parse(given.values),
    atFollower: given.follower,
  };
}

export function variablesOf(
  option: string,
  texts: readonly string[] = [],
): Readonly<Record<string, string>> {
  const pairs = texts.map((text) => {
    const [, name, value = ''] = /^(\w+)=(.*)$/s.exec(text) ?? [];
    if (name === undefined) throw new UsageError(`--${option} takes NAME=VALUE, not "${text}"`);
    return [name, value] as const;
  });
  return Object.fromEntries(pairs);
}
