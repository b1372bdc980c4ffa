/** Tables for a terminal: left-aligned columns, two spaces apart. */

type Rows = readonly (readonly string[])[];

/** The width of each column. `earlier` are the widths of rows that were printed before. */
export function columnWidths(rows: Rows, earlier: readonly number[] = []): readonly number[] {
  return (rows[0] ?? []).map((_, column) =>
    Math.max(earlier[column] ?? 0, ...rows.map((cells) => cells[column]?.length ?? 0)),
  );
}

/** Each row ends with a line break. */
export function textTable(rows: Rows, widths = columnWidths(rows)): string {
  const lineOf = (cells: readonly string[]): string =>
    cells.map((cell, column) => cell.padEnd(widths[column] ?? 0)).join('  ');
  return rows.map((cells) => `${lineOf(cells).trimEnd()}\n`).join('');
}
