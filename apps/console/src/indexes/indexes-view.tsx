/**
 * Lists the indexes of all namespaces, and searches one of them. The URL holds the selected index
 * and the search terms.
 */
import { useState } from 'preact/hooks';
import {
  Badge,
  ConfirmButton,
  Field,
  Form,
  ActionOutcome,
  ErrorNotice,
  Notice,
} from '../parts/controls.tsx';
import { formatCount } from '../parts/format.ts';
import { useAction, useLoaded } from '../parts/hooks.ts';
import { PagedTable } from '../parts/paged-table.tsx';
import { fieldsOf, viewLink } from '../parts/links.ts';
import { defaultKeyRange, hasPermission } from '../permissions.ts';
import type { Session, ViewProps } from '../session.ts';
import { AddIndex } from './add-index.tsx';
import { IndexSearch } from './index-search.tsx';
import { EMPTY_SEARCH, type Search } from './search.ts';

const POLL_MS = 1_000;
/** The badge level of each index state. Any other state is shown as critical. */
const LEVELS: Readonly<Record<string, string>> = { ready: 'ok', building: 'warning' };

export function IndexesView({ session, query }: ViewProps) {
  const search = fieldsOf(query, { ...EMPTY_SEARCH, ...defaultKeyRange(session.access) });
  const Content = hasPermission(session.access, 'cluster:read') ? IndexListing : IndexByName;
  return <Content session={session} search={search} />;
}

/** Lets a user who may not list indexes search an index by entering its name. */
function IndexByName({ session, search }: { session: Session; search: Search }) {
  return (
    <section key={JSON.stringify(search)}>
      <p class="faint">Your roles do not allow listing the indexes. Enter an index name.</p>
      <Form onSubmit={(fields) => (location.hash = viewLink('#indexes', fields))}>
        <Field label="Namespace" name="namespace" defaultValue={search.namespace} />
        <Field label="Index" name="name" defaultValue={search.name} required />
        <button>Open</button>
      </Form>
      {search.name !== '' && <IndexSearch session={session} search={search} />}
    </section>
  );
}

/** Shows the table of indexes, or the search in the selected one. */
function IndexListing({ session, search }: { session: Session; search: Search }) {
  const { kv, access } = session;
  const list = useLoaded(() => kv.call('IndexList', {}, { timeout: '3s' }), [kv], POLL_MS);
  const action = useAction(list.reload);
  const [isAdding, setAdding] = useState(false);
  const indexes = list.value?.indexes;
  const selected = indexes?.find(
    (it) => it.namespace === search.namespace && it.name === search.name,
  );
  const mayChange = hasPermission(access, 'cluster:write');
  const maySearch = hasPermission(access, 'kvstore:list');
  const remove = async (namespace: string, name: string): Promise<string> => {
    await kv.call('IndexRemove', { namespace, name });
    return `The index ${name} was removed.`;
  };
  if (selected !== undefined) {
    return (
      <>
        <a href="#indexes">All indexes</a>
        <IndexSearch
          key={JSON.stringify([search, selected.state])}
          session={session}
          search={search}
          fields={selected.fields}
        />
      </>
    );
  }
  return (
    <>
      <ErrorNotice of={list.error} />
      {indexes && search.name !== '' && (
        <p class="notice warning">
          There is no index {search.name} in {search.namespace}.
        </p>
      )}
      {mayChange && maySearch && (
        <button class="primary" onClick={() => setAdding(true)}>
          New index
        </button>
      )}
      {isAdding && (
        <AddIndex session={session} onAdded={action.report} onClose={() => setAdding(false)} />
      )}
      <PagedTable
        noun="indexes"
        textsOf={({ prefix, fields = [] }) => [prefix, ...fields]}
        title="Indexes of all namespaces"
        rows={indexes}
        idOf={({ namespace, name }) => `${namespace}/${name}`}
        empty="No indexes yet. An index finds keys by a JSON field or a tag."
        isStale={list.error !== undefined}
        wraps
        columns={[
          [
            'Name',
            ({ namespace = '', name = '' }) =>
              maySearch ? <a href={viewLink('#indexes', { namespace, name })}>{name}</a> : name,
          ],
          ['Keys', ({ namespace, prefix = '' }) => `${namespace}/${prefix}*`],
          ['Fields', ({ fields = [] }) => fields.join(', ')],
          ['Unique', ({ unique }) => (unique === true ? 'yes' : 'no')],
          [
            'State',
            ({ state = '', warning }) => (
              <Badge level={warning ? 'warning' : (LEVELS[state] ?? 'critical')}>{state}</Badge>
            ),
          ],
          ['#Indexed keys', ({ keys }) => formatCount(keys)],
          ['#Left out', (index) => formatCount(index.left_out_keys)],
          mayChange && [
            'Actions',
            ({ namespace = '', name = '', unique }) => (
              <ConfirmButton
                label="Remove"
                of={name}
                question={`Remove the index ${name} of ${namespace}? The keys stay, but queries on the index will fail${unique ? ', and duplicates will be accepted' : ''}.`}
                onConfirm={() => action.run(() => remove(namespace, name))}
              />
            ),
          ],
        ]}
      />
      {indexes?.map(({ name, detail, warning }) => {
        const text = detail ?? warning;
        return text && <Notice level={detail ? 'critical' : 'warning'} about={name} text={text} />;
      })}
      <ActionOutcome of={action} />
    </>
  );
}
