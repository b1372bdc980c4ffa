/** Puts the figures of `bench programs --publish` into docs/internals/benchmarks.md and the README. */
import assert from 'node:assert/strict';
import { replaceBlocks } from '../report/pages.ts';
import { cell, markdownTable } from '../report/table.ts';
import { CALLERS, type ClientFigures, type ProgramsResult, titleOf } from './figures.ts';
import type { Operation } from './messages.ts';

/** The rows of the README. They are fixed, so that it cannot quote only the wins of a run. */
const HEADLINES = [
  ['`await kv.get()`', 'get'],
  ['`await kv.put()`', 'put'],
] as const;

/** The first result is the main one. The others are given only as ratios. */
export function writeProgramPages(commit: string, results: readonly ProgramsResult[]): void {
  const [main] = results;
  assert(main !== undefined, 'there is no run to write');
  replaceBlocks('programs', {
    'docs/internals/benchmarks.md': allFigures(commit, main, results),
    'README.md': headline(results.filter(({ node, tls }) => node === main.node && !tls)),
  });
}

function allFigures(commit: string, main: ProgramsResult, all: readonly ProgramsResult[]): string {
  const rates = main.works.flatMap(({ operation, callers, clients: [ours, ...peers] }) =>
    peers.map((peer) => {
      const both = (name: 'perSecond' | 'p99Ms' | 'cpuUs', decimals: number) =>
        `${cell(ours?.[name], decimals)}/${cell(peer[name], decimals)}`;
      const figures = [both('perSecond', 0), both('p99Ms', 1), both('cpuUs', 0)];
      return [`${operation}, ${callers}`, peer.client, ...figures];
    }),
  );
  const ratios = main.works.flatMap(({ operation, callers, clients }) =>
    clients.slice(1).map(({ client }) => [
      `${operation}, ${callers}`,
      client,
      ...all.map((result) => {
        const { rate, cpu } = peerIn(result, operation, callers, client).ours;
        return `${cell(rate, 2)}; ${cell(cpu, 2)}`;
      }),
    ]),
  );
  return [
    `Commit \`${commit}\`, on ${main.machine.cpus} cores of ${main.machine.model}, in ${main.rounds} rounds of ${main.seconds} s. Ours / the peer's, with ${titleOf(main)}:`,
    markdownTable(['work, callers', 'peer', 'calls a second', 'p99 ms', 'CPU µs a call'], rates),
    "Our rate, and our client's CPU time, as multiples of the peer's:",
    markdownTable(['work, callers', 'peer', ...all.map(titleOf)], ratios),
  ].join('\n\n');
}

function headline(layouts: readonly ProgramsResult[]): string {
  // `services`, the layout of Compose, comes first.
  const sorted = layouts.toSorted((a, b) => b.layout.localeCompare(a.layout));
  const rows = sorted.flatMap((result) =>
    HEADLINES.map(([words, operation]) => [
      words,
      `\`${result.layout}\``,
      ...CALLERS.map((callers) => cell(peerIn(result, operation, callers, 'etcd3').ours.rate, 1)),
    ]),
  );
  const header = CALLERS.map((callers) => (callers === 1 ? '1 caller' : `${callers} callers`));
  return [
    'Calls a second of one Node.js program, as a multiple of etcd with `etcd3`, so below 1 is slower. Documents have 500 bytes ([method](docs/internals/benchmarks.md#what-a-program-gets)).',
    markdownTable(['call', 'layout', ...header], rows),
  ].join('\n\n');
}

function peerIn(
  { works }: ProgramsResult,
  operation: Operation,
  callers: number,
  client: string,
): ClientFigures {
  const work = works.find((each) => each.operation === operation && each.callers === callers);
  const peer = work?.clients.find((each) => each.client === client);
  assert(peer !== undefined, `the run lacks ${operation} with ${client}`);
  return peer;
}
