/** One version of a schema, and the stored values that do not match it. */
import type { ReplyOf } from '@kvstore/client';
import { useState } from 'preact/hooks';
import { indentJson } from '../keys/formats.ts';
import { KeyLink } from '../keys/key-link.tsx';
import { ActionOutcome, ErrorNotice } from '../parts/controls.tsx';
import { formatCount } from '../parts/format.ts';
import { useAction, useLoaded } from '../parts/hooks.ts';
import { viewLink } from '../parts/links.ts';
import { PagedTable } from '../parts/paged-table.tsx';
import { hasPermission } from '../permissions.ts';
import type { Session } from '../session.ts';

interface SchemaId {
  readonly namespace: string;
  readonly prefix: string;
  readonly version: number;
}

export function schemaLink(id: SchemaId): string {
  return viewLink('#schemas', { ...id, version: String(id.version) });
}

export function SchemaDetails({ session, id }: { session: Session; id: SchemaId }) {
  const { kv, access } = session;
  const { namespace, prefix, version } = id;
  const loaded = useLoaded(() => kv.call('SchemaGet', id), [kv]);
  const { schema, oldest_version: oldest = version } = loaded.value?.schema ?? {};
  const mayCheck =
    hasPermission(access, 'kvstore:list', prefix) && hasPermission(access, 'kvstore:read', prefix);
  return (
    <>
      <p class="row">
        <a href={viewLink('#schemas', { namespace })}>All schemas</a>
        {version > oldest && (
          <a href={schemaLink({ ...id, version: version - 1 })}>Previous version</a>
        )}
      </p>
      <h2>
        Version {version} of{' '}
        <span class="key">
          {namespace}/{prefix}*
        </span>
      </h2>
      <ErrorNotice of={loaded.error} />
      {schema && <pre class="scrolls">{indentJson(schema)}</pre>}
      {schema && mayCheck && <StoredValues session={session} id={id} schema={schema} />}
    </>
  );
}

/** Checks one page of values for each click, so a large prefix costs only what the user asks for. */
function StoredValues({
  session,
  id: { namespace, prefix },
  schema,
}: {
  session: Session;
  id: SchemaId;
  schema: string;
}) {
  const [page, setPage] = useState<ReplyOf<'SchemaCheck'>>();
  const action = useAction();
  const cursor = page?.next_cursor ?? '';
  const check = async (): Promise<void> =>
    setPage(await session.kv.call('SchemaCheck', { namespace, prefix, schema, cursor }));
  return (
    <>
      <button onClick={() => action.run(check)}>
        {cursor === '' ? 'Check stored values' : 'Check the next values'}
      </button>
      <ActionOutcome of={action} />
      {page && (
        <PagedTable
          noun="violations"
          title={`Violations among ${formatCount(page.checked)} checked`}
          rows={page.violations ?? []}
          idOf={({ key }) => key}
          empty="None."
          wraps
          columns={[
            ['Key', ({ key = '' }) => <KeyLink namespace={namespace} name={key} />],
            ['Problem', ({ detail }) => detail],
          ]}
        />
      )}
    </>
  );
}
