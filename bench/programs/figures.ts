/** The rounds of `bench programs`, reduced to medians and to ratios within each round. */
import type { Layout } from '../../apps/supervisor/src/cli/arguments.ts';
import { median, round } from '../measure/statistics.ts';
import type { Machine } from '../report/machine.ts';
import { cell, markdownTable } from '../report/table.ts';
import type { Operation, Sample } from './messages.ts';

export const CALLERS = [1, 4, 64];

/** The samples of one work, for each client by its title. Ours is first. */
export interface Rounds {
  readonly operation: Operation;
  readonly callers: number;
  readonly samples: ReadonlyMap<string, readonly Sample[]>;
}

export interface ClientFigures extends Sample {
  readonly client: string;
  /** Our rate and our CPU time, as multiples of this client's. */
  readonly ours: { readonly rate: number; readonly cpu: number };
}

export interface WorkFigures {
  readonly operation: Operation;
  readonly callers: number;
  readonly clients: readonly ClientFigures[];
}

export interface ProgramsResult {
  readonly layout: Layout;
  readonly tls: boolean;
  /** The version that runs the program. */
  readonly node: string;
  readonly rounds: number;
  /** The length of each sample. */
  readonly seconds: number;
  readonly machine: Machine;
  readonly works: readonly WorkFigures[];
}

export function titleOf({ layout, node, tls }: ProgramsResult): string {
  return `\`${layout}\`, Node.js ${/\d+/.exec(node)?.[0]}${tls ? ', TLS and a login' : ''}`;
}

export function figuresOf({ operation, callers, samples }: Rounds): WorkFigures {
  const [ours = []] = samples.values();
  const clients = Array.from(samples, ([client, theirs]) => {
    const middle = (name: keyof Sample) => round(median(theirs.map((sample) => sample[name])));
    const ratio = (name: keyof Sample) =>
      round(median(theirs.map((sample, at) => (ours[at] as Sample)[name] / sample[name])));
    return {
      client,
      perSecond: middle('perSecond'),
      p99Ms: middle('p99Ms'),
      cpuUs: middle('cpuUs'),
      ours: { rate: ratio('perSecond'), cpu: ratio('cpuUs') },
    };
  });
  return { operation, callers, clients };
}

export function tableOf(works: readonly WorkFigures[]): string {
  const header = ['work, callers', 'client', 'calls/s', 'p99 ms', 'CPU µs', 'our rate', 'our CPU'];
  const rows = works.flatMap(({ operation, callers, clients }) =>
    clients.map(({ client, perSecond, p99Ms, cpuUs, ours }, at) => [
      at === 0 ? `${operation}, ${callers}` : '',
      client,
      cell(perSecond),
      cell(p99Ms, 2),
      cell(cpuUs),
      at === 0 ? '' : cell(ours.rate, 2),
      at === 0 ? '' : cell(ours.cpu, 2),
    ]),
  );
  return markdownTable(header, rows);
}
