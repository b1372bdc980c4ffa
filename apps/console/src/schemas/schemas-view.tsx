/**
 * Lists the JSON Schemas of a namespace. The URL holds the namespace, and the prefix and version of
 * the open schema.
 */
import { ConfirmButton, Field, Form, ActionOutcome, ErrorNotice } from '../parts/controls.tsx';
import { useAction, useLoaded } from '../parts/hooks.ts';
import { fieldsOf, viewLink } from '../parts/links.ts';
import { PagedTable } from '../parts/paged-table.tsx';
import { defaultKeyRange, hasPermission } from '../permissions.ts';
import type { Session, ViewProps } from '../session.ts';
import { SchemaDetails, schemaLink } from './schema-details.tsx';

const POLL_MS = 5_000;

export function SchemasView({ session, query }: ViewProps) {
  const defaults = {
    namespace: defaultKeyRange(session.access).namespace,
    prefix: '',
    version: '',
  };
  const { namespace, prefix, version } = fieldsOf(query, defaults);
  if (version === '') return <SchemaList key={query} session={session} namespace={namespace} />;
  return (
    <SchemaDetails
      key={query}
      session={session}
      id={{ namespace, prefix, version: Number(version) }}
    />
  );
}

function SchemaList({
  session: { kv, access },
  namespace,
}: {
  session: Session;
  namespace: string;
}) {
  const list = useLoaded(() => kv.call('SchemaList', { namespace }), [kv], POLL_MS);
  const action = useAction(list.reload);
  const remove = async (prefix: string): Promise<string> => {
    await kv.call('SchemaDelete', { namespace, prefix });
    return `The schema of ${prefix}* was deleted.`;
  };
  return (
    <>
      <Form onSubmit={(fields) => (location.hash = viewLink('#schemas', fields))}>
        <Field label="Namespace" name="namespace" defaultValue={namespace} />
        <button>Show</button>
      </Form>
      <ErrorNotice of={list.error} />
      <PagedTable
        noun="schemas"
        title={`Schemas of ${namespace}`}
        rows={list.value?.schemas}
        idOf={({ prefix = '' }) => prefix}
        empty={
          <>
            None yet. <code>kvstore schema set</code> enables validation of the values under a
            prefix.
          </>
        }
        columns={[
          [
            'Keys',
            ({ prefix = '', version = 0 }) => (
              <a class="key" href={schemaLink({ namespace, prefix, version })}>
                {prefix}*
              </a>
            ),
          ],
          ['#Version', ({ version }) => version],
          ['Compatibility', ({ compatibility }) => compatibility],
          hasPermission(access, 'cluster:write') && [
            'Actions',
            ({ prefix = '' }) => (
              <ConfirmButton
                label="Delete"
                of={`${prefix}*`}
                question={`Delete the schema of ${prefix}* with all its versions? The keys stay, but writes are no longer checked against it.`}
                onConfirm={() => action.run(() => remove(prefix))}
              />
            ),
          ],
        ]}
      />
      <ActionOutcome of={action} />
    </>
  );
}
