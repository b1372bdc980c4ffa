/** Puts the figures of `bench listings` into docs/internals/benchmarks.md and the README. */
import assert from 'node:assert/strict';
import { type AtRestFigures, atRestTable } from './at-rest.ts';
import { rateTable, replaceBlocks, type Run, warningLines } from './pages.ts';
import { cell } from './table.ts';

export interface ListingFigures {
  readonly commit: string;
  /** The first has the layout `nodes`. */
  readonly runs: readonly Run[];
  readonly atRest: AtRestFigures;
}

export function writeListingPages({ commit, runs, atRest }: ListingFigures): void {
  const [nodes] = runs;
  assert(nodes !== undefined, 'there is no run to write');
  const page = [
    `Commit \`${commit}\`, on ${nodes.machine.cpus} cores of ${nodes.machine.model}.`,
    ...runs.flatMap((run) => [`Three nodes in the layout \`${run.layout}\`:`, rateTable([run])]),
    'One node with 1 GB at rest, over REST:',
    atRestTable(atRest),
    ...warningLines(runs),
  ];
  const over = (protocol: string) =>
    cell(nodes.rows.find(({ work }) => work.protocol === protocol)?.ratio?.median, 1);
  const rested = (read: string) =>
    cell(atRest.rows.find(({ work }) => work === read)?.ratio.median, 1);
  const headline =
    `A [listing](docs/internals/benchmarks.md#listings-and-data-at-rest) of 100 documents of 2 KB has ${over('rest')} times etcd's rate over REST, ${over('graphql')} over GraphQL and ${over('grpc')} over gRPC. ` +
    `From 1 GB that is not cached, a get has ${rested('get')} times its rate, and a listing ${rested('listing')}.`;
  replaceBlocks('listings', {
    'docs/internals/benchmarks.md': page.join('\n\n'),
    'README.md': headline,
  });
}
