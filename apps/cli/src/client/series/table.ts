/** The first rows of a table of samples, by column. */
import type { Row } from '../csv/csv-file.ts';

export interface Table {
  /** The header, or else the first sample. */
  readonly first: Row;
  readonly hasHeader: boolean;
  readonly body: readonly Row[];
}

export function nameOf({ first, hasHeader }: Omit<Table, 'body'>, column: number): string {
  return hasHeader ? (first.cells[column] ?? '') : '';
}

export function cellsOf({ body }: Table, column: number): readonly string[] {
  return body.map(({ cells }) => cells[column] ?? '');
}
