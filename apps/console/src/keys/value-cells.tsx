/** The part of the key list that shows values: the headings and cells of a `ValueTable`. */
import type { ValueRow, ValueTable } from './columns.ts';
import { shortened } from './editable.ts';

export function ValueHeadings({ of: { columns, rows } }: { of: ValueTable }) {
  const hasOtherFields = rows.some(({ cells, rest }) => cells.length > 0 && rest !== '');
  return (
    <>
      {columns.map((name) => (
        <th class="field" title={shortened(name)}>
          {shortened(name)}
        </th>
      ))}
      <th class="rest">{columns.length === 0 ? 'Value' : hasOtherFields && 'Other fields'}</th>
    </>
  );
}

/** Without a `row`, as for a folder, the cells are empty. */
export function ValueCells({ of, row }: { of: ValueTable; row?: ValueRow | undefined }) {
  const { cells = [], rest = '' } = row ?? {};
  const span = of.columns.length - cells.length + 1;
  return (
    <>
      {cells.map((cell) => (
        <td class={cell?.isLiteral ? 'field literal' : 'field'} title={cell?.text}>
          {cell?.text}
        </td>
      ))}
      <td class="rest" colSpan={span} style={{ gridColumn: `span ${span}` }} title={rest}>
        {rest}
      </td>
    </>
  );
}
