/** Markdown tables, formatted as Prettier would: the first column left-aligned, the others right-aligned. */
import type { Ratio } from './pair-summary.ts';

export function printTable(header: readonly string[], rows: readonly (readonly string[])[]): void {
  process.stderr.write(`${markdownTable(header, rows)}\n\n`);
}

export function markdownTable(
  header: readonly string[],
  rows: readonly (readonly string[])[],
): string {
  const lines = [header, ...rows];
  const widths = header.map((_, at) => Math.max(...lines.map((line) => line[at]?.length ?? 0), 3));
  const rule = widths.map((width, at) =>
    at === 0 ? '-'.repeat(width) : `${'-'.repeat(width - 1)}:`,
  );
  const cells = (line: readonly string[]): readonly string[] =>
    widths.map((width, at) =>
      at === 0 ? (line[at] ?? '').padEnd(width) : (line[at] ?? '').padStart(width),
    );
  const text = [cells(header), rule, ...rows.map(cells)].map((line) => `| ${line.join(' | ')} |`);
  return text.join('\n');
}

export function ratioCell(ratio: Ratio | undefined): string {
  if (ratio === undefined) return '-';
  return `${cell(ratio.median, 2)} (${cell(ratio.min, 2)}–${cell(ratio.max, 2)})`;
}

/** Prints a progress line to stderr. */
export function progress(line: string): void {
  process.stderr.write(`  ${line}\n`);
}

/** Prints a prominent warning to stderr. */
export function warn(line: string): void {
  process.stderr.write(`!! ${line}\n`);
}

/** Formats a number, or `-` if it was not measured. */
export function cell(value: number | undefined, decimals = 0): string {
  return value === undefined || Number.isNaN(value) ? '-' : value.toFixed(decimals);
}
