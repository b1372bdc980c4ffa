/** Finds keys by an index, a page at a time. */
import type { KvClient } from '@kvstore/client';
import { useState } from 'preact/hooks';
import { linkTo } from '../keys/address.ts';
import { KeyTable } from '../keys/key-table.tsx';
import { entriesOf } from '../keys/listing.ts';
import { Checkbox, Field, Form, ErrorNotice } from '../parts/controls.tsx';
import { plural } from '../parts/format.ts';
import { useLoaded } from '../parts/hooks.ts';
import { type Fields, viewLink } from '../parts/links.ts';
import type { Session } from '../session.ts';
import { matchOf, type Search, VALUE_NAMES } from './search.ts';

interface IndexSearchProps {
  readonly session: Session;
  readonly search: Search;
  /** Undefined if the user may not read the definition of the index. */
  readonly fields?: readonly string[] | undefined;
}

const PAGE_SIZE = 50;

export function IndexSearch({ session, search, fields }: IndexSearchProps) {
  const { namespace, name } = search;
  const [refreshCount, setRefreshCount] = useState(0);
  const find = (entered: Fields): void => {
    const link = viewLink('#indexes', { namespace, name, ...entered });
    // Repeating the same search does not change the URL. Give `Matches` a new key instead, which
    // makes it load again.
    if (link === location.hash) setRefreshCount(refreshCount + 1);
    location.hash = link;
  };
  return (
    <section>
      <h2>
        Find by {name} in {namespace}
      </h2>
      <Form stacked onSubmit={find}>
        <div class="row">
          {VALUE_NAMES.slice(0, fields?.length).map((each, at) => (
            <Field
              label={fields?.[at] ?? `Field ${at + 1}`}
              name={each}
              defaultValue={search[each]}
              placeholder="any value"
            />
          ))}
        </div>
        <div class="row">
          <Field label="At least" name="from" defaultValue={search.from} />
          <Field label="Below" name="to" defaultValue={search.to} />
          <Field label="Key prefix" name="prefix" defaultValue={search.prefix} />
          <Checkbox label="Highest first" name="reverse" isChecked={search.reverse !== ''} />
          <button class="primary">Find</button>
        </div>
      </Form>
      <p class="faint">"At least" and "Below" apply to the first field that you leave empty.</p>
      <Matches key={refreshCount} kv={session.kv} search={search} />
    </section>
  );
}

function Matches({ kv, search }: { kv: KvClient; search: Search }) {
  /** The cursor of each page after the first. */
  const [cursors, setCursors] = useState<readonly string[]>([]);
  const cursor = cursors.at(-1) ?? '';
  const reverse = search.reverse !== '';
  const page = useLoaded(
    async () => kv.call('IndexQuery', { ...matchOf(search), reverse, cursor, limit: PAGE_SIZE }),
    [kv, cursor],
  );
  const counted = useLoaded(
    async () => kv.call('IndexQuery', { ...matchOf(search), count_only: true }),
    [kv],
  );
  if (page.error !== undefined) return <ErrorNotice of={page.error} />;
  // `next` equals `cursor` if the user has moved on but the old page is still shown. "Next page"
  // ignores clicks in that state.
  const next = page.value?.next_cursor;
  const entries = entriesOf(page.value ?? {});
  const total = counted.value?.count;
  return (
    <>
      <ErrorNotice of={counted.error} />
      <h2>{total === undefined ? 'Matching keys' : plural(total, 'matching key')}</h2>
      {entries.length > 0 && (
        <KeyTable
          key={cursor}
          page={{ folders: [], entries, hasDetails: true }}
          linkOf={({ key }) => linkTo({ namespace: search.namespace, key })}
        />
      )}
      <p class="row">
        {cursor && <button onClick={() => setCursors(cursors.slice(0, -1))}>Previous page</button>}
        {next && (
          <button onClick={() => next !== cursor && setCursors([...cursors, next])}>
            Next page
          </button>
        )}
      </p>
    </>
  );
}
