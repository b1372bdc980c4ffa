/** A table whose rows are sorted by id, unless they have an order. Long tables get a filter and pagination. */
import { useState } from 'preact/hooks';
import { Field, Table, type TableProps } from './controls.tsx';

const PAGE_ROWS = 25;
/** A table up to this length needs no filter. */
const SHORT_ROWS = 10;
const NATURAL = new Intl.Collator(undefined, { numeric: true });

interface PagedTableProps<Row> extends TableProps<Row> {
  /** The plural noun for the rows, such as `roles`. */
  readonly noun: string;
  /** The texts that the filter searches besides the id. */
  readonly textsOf?: (row: Row) => readonly (string | undefined)[] | undefined;
  /** Whether the rows keep their order. */
  readonly isOrdered?: boolean;
}

export function PagedTable<Row>({ noun, textsOf, isOrdered, ...table }: PagedTableProps<Row>) {
  const [filter, setFilter] = useState('');
  const [chosenPage, setPage] = useState(0);
  const { rows = [], idOf } = table;
  const wanted = filter.trim().toLowerCase();
  const matches = rows.filter((row) =>
    [idOf(row), ...(textsOf?.(row) ?? [])].join('\n').toLowerCase().includes(wanted),
  );
  if (!isOrdered) matches.sort((a, b) => NATURAL.compare(String(idOf(a)), String(idOf(b))));
  const lastPage = Math.max(0, Math.ceil(matches.length / PAGE_ROWS) - 1);
  const page = Math.min(chosenPage, lastPage);
  const start = page * PAGE_ROWS;
  const shown = matches.slice(start, start + PAGE_ROWS);
  const onText = (text: string): void => {
    setFilter(text);
    setPage(0);
  };
  return (
    <Table
      {...table}
      rows={table.rows && shown}
      empty={rows.length > 0 ? `No ${noun} match the filter.` : table.empty}
    >
      {(rows.length > SHORT_ROWS || filter !== '') && (
        <div class="row">
          <Field label={`Filter ${noun}`} name="filter" value={filter} onText={onText} />
          {lastPage > 0 && (
            <>
              <button
                aria-label={`Previous ${noun}`}
                disabled={page === 0}
                onClick={() => setPage(page - 1)}
              >
                Previous
              </button>
              <button
                aria-label={`Next ${noun}`}
                disabled={page === lastPage}
                onClick={() => setPage(page + 1)}
              >
                Next
              </button>
              <span class="faint" role="status">
                {start + 1}–{start + shown.length} of {matches.length}
              </span>
            </>
          )}
        </div>
      )}
    </Table>
  );
}
