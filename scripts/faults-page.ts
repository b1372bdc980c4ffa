/** Generates docs/reference/faults.md: what an operator sees of each fault, and the fields of log lines. */
import { logFields } from '@kvstore/lifecycle/logs';
import { faults } from '../test/faults/catalogue.ts';

export type Table = (header: readonly string[], rows: readonly (readonly string[])[]) => string;

/** Merges rows that differ only in the fault, which is in `column`. */
export function mergeFaults(rows: readonly (readonly string[])[], column: number): string[][] {
  const groups = Map.groupBy(rows, (row) => JSON.stringify(row.toSpliced(column, 1)));
  return [...groups.values()].map(([first = [], ...others]) =>
    first.with(column, [first, ...others].map((row) => row[column]).join('; ')),
  );
}

export function faultsPage(generated: string, table: Table): string {
  const rows = faults
    .flatMap(({ symptom }) => symptom ?? [])
    .map(({ title, log, line, metric, problem }) => [
      title,
      log.title,
      `\`${line}\``,
      metric.title,
      problem === undefined ? '' : `\`${problem}\``,
    ]);
  const fields = Object.entries(logFields).map(([name, meaning]) => [`\`${name}\``, meaning]);
  return `# Faults and their symptoms

${generated}

For each fault, the first line that reports it, the log that has the line, a metric, and the [problem](health.md#problems) that the status lists while it lasts. A test injects all of them into a real
cluster and waits for each. Words in capitals are placeholders. What a fault costs clients is in
[chaos](../internals/chaos.md); which metrics to monitor, in [the runbook](runbook.md).

\`npm run cluster\` reports on its terminal when a process exits, and keeps the log of each process in
\`data/logs\`. The field \`remedy\` of a line says what to do; a line of the level \`info\` needs nothing to be done.

${table(['fault', 'log', 'line', 'metric', 'problem'], mergeFaults(rows, 0))}

## Fields of a log line

Processes log JSON to standard error, one object a line, and shorter lines on a terminal. Each has \`level\`, \`time\` and
\`msg\`, and those of these fields that apply:

${table(['field', 'meaning'], fields)}

Lines of the framework below may have \`context\` and \`stack\`. The log of nats-server is its own; it warns of plain-text
passwords at each start, which is harmless: only the owner of the data directory can read them.
`;
}
