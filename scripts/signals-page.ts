/** Generates docs/reference/signals.md: which signal reports each fault of a dependency, and how soon. */
import { FAULT_KINDS, type Line } from '../test/signals/line.ts';
import { subjects } from '../test/signals/table.ts';
import { mergeFaults, type Table } from './faults-page.ts';

export function signalsPage(generated: string, table: Table): string {
  const sections = subjects
    .filter(({ lines }) => lines.length > 0)
    .flatMap(({ title, lines, remarks = [] }) => [
      `## ${title}`,
      table(['dependency', 'fault', 'signals', 'within'], mergeFaults(lines.map(rowOf), 1)),
      remarks,
    ]);
  return `# Health signals

${generated}

Something that the store depends on can hang, be missing, or be replaced by another one at the same place, and a clock can be wrong.
These tables say which signals report each fault, and how soon. The signals turn green again after the repair.
\`npm run verify -- signals\` tests every fault with the installed package.

- \`kvstore status\` and the console show each [problem](health.md#problems) with its remedy.
- Most faults leave the status code of [the probes](health.md#probes) as it is.
- For an alert, the time is that until its condition holds. Prometheus adds its scrape interval and the \`for\` of the rule.
- [Faults and their symptoms](faults.md) covers crashes, full disks and damaged data.

${sections.flat().join('\n\n')}
`;
}

function rowOf({ dependency, kind, example, signals, withinSeconds, isHarmless }: Line): string[] {
  const fault = `${FAULT_KINDS[kind]}: ${example}`;
  if (isHarmless === true) return [dependency, fault, 'none, because it keeps working', ''];
  return [dependency, fault, signals.map(({ title }) => title).join('; '), `${withinSeconds} s`];
}
