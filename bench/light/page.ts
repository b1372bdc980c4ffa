/** The tables of `bench light`, and their place in docs/internals/benchmarks.md and the README. */
import { replaceBlocks } from '../report/pages.ts';
import { cell, markdownTable, ratioCell, warn } from '../report/table.ts';
import { printThreads } from '../report/thread-table.ts';
import type { IdleCost, LightResult, StoreFigures, WorkFigures } from './figures.ts';
import type { Sizes } from './options.ts';
import type { Protocol, Work } from './works.ts';

const PROTOCOL_TITLES: Readonly<Record<Protocol, string>> = {
  rest: 'REST',
  graphql: 'GraphQL',
  client: 'client',
};

const COLUMNS = [
  { title: 'calls a second', field: 'perSecond', decimals: 0 },
  { title: 'p50 ms', field: 'p50Ms', decimals: 2 },
  { title: 'p99 ms', field: 'p99Ms', decimals: 1 },
  { title: 'CPU µs a call', field: 'cpuMicros', decimals: 0 },
  { title: 'wake-ups a call', field: 'wakeUps', decimals: 1 },
] as const satisfies readonly { field: keyof StoreFigures; [other: string]: unknown }[];

export function printResult(result: LightResult): void {
  const print = (name: string, stores: readonly IdleCost[], unit: string) =>
    printThreads({ work: { name }, sides: new Map(stores.map((one) => [one.store, one])) }, unit);
  print('idle', result.idle, 'second');
  for (const work of result.works) print(`${work.load} ${titleOf(work)}`, work.stores, 'call');
  process.stderr.write(`${summaryOf(result)}\n\n`);
  for (const warning of result.warnings) warn(warning);
}

export function writeLightPage(result: LightResult): void {
  const warnings = result.warnings.map((warning) => `\n\nWarning: ${warning}.`).join('');
  replaceBlocks('light', {
    'docs/internals/benchmarks.md': summaryOf(result) + warnings,
    'README.md': headline(result),
  });
}

/** Every call of the run, in the layout `services`. */
function headline({ works }: LightResult): string {
  const rows = [...Map.groupBy(works, titleOf)].map(([title, loads]) => [
    title,
    ...(['single', 'burst'] as const).map((name) => {
      const stores = loads.find(({ load }) => load === name)?.stores;
      return cell(stores?.find(({ store }) => store === 'services')?.speed?.median, 1);
    }),
  ]);
  return markdownTable(['light load', 'single calls', 'a burst after a pause'], rows);
}

export function summaryOf({ commit, machine, peer, sizes, works }: LightResult): string {
  const warmUp = sizes.warmUpSeconds > 0 ? `, after ${sizes.warmUpSeconds} s of warm-up` : '';
  return [
    `Commit \`${commit}\` on Node.js ${machine.node}, beside ${peer}, on ${machine.cpus} cores of ${machine.model ?? 'an unknown CPU'}. Documents of ${sizes.documentBytes} bytes${warmUp}. Ours / etcd's.`,
    ...[...Map.groupBy(works, ({ load }) => load)].flatMap(([load, own]) => [
      captionOf(load, sizes),
      tableOf(own),
    ]),
  ].join('\n\n');
}

function captionOf(load: Work['load'], sizes: Sizes): string {
  if (load === 'single') {
    return `Single calls with pauses of ${sizes.pauseMs} ms, in ${sizes.rounds} rounds of ${sizes.calls}:`;
  }
  const callers = sizes.callers === 1 ? 'one caller' : `${sizes.callers} callers`;
  return `Bursts of ${sizes.burstMs / 1_000} s by ${callers} after ${sizes.idleMs / 1_000} s without calls, in ${sizes.burstRounds} rounds:`;
}

function tableOf(works: readonly WorkFigures[]): string {
  const columns = COLUMNS.filter(({ field }) => works[0]?.stores[0]?.[field] !== undefined);
  const rows = works.flatMap((work) => {
    const peer = work.stores.at(-1);
    return work.stores
      .slice(0, -1)
      .map((ours) => [
        titleOf(work),
        `\`${ours.store}\``,
        ratioCell(ours.speed),
        ...columns.map(
          ({ field, decimals }) =>
            `${cell(ours[field], decimals)}/${cell(peer?.[field], decimals)}`,
        ),
      ]);
  });
  const header = ['call', 'layout', 'speed (min–max)', ...columns.map(({ title }) => title)];
  return markdownTable(header, rows);
}

function titleOf({ protocol, operation }: Work): string {
  return `${PROTOCOL_TITLES[protocol]} ${operation}`;
}
