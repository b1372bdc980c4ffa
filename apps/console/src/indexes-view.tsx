/** The indexes of all namespaces, with their state and size. */
import { Badge, Problem, Table } from './parts/controls.tsx';
import { count } from './parts/format.ts';
import { useLoaded } from './parts/hooks.ts';
import type { Session } from './session.ts';

const EVERY_MS = 1_000;
/** Any other state is critical. */
const LEVELS: Readonly<Record<string, string>> = { ready: 'ok', building: 'warning' };

export function IndexesView({ session: { kv } }: { session: Session }) {
  const list = useLoaded(() => kv.call('IndexList', {}, { timeout: '3s' }), [kv], EVERY_MS);
  const indexes = list.value?.indexes;
  return (
    <>
      <Problem of={list.error} />
      <Table
        title="Indexes of all namespaces"
        rows={indexes}
        idOf={({ namespace, name }) => `${namespace}/${name}`}
        empty="There is none. An index finds keys by a JSON field or a tag: add one with kvstore index add."
        columns={[
          ['Name', ({ name }) => name],
          ['Keys', ({ namespace, prefix = '' }) => `${namespace}/${prefix}*`],
          ['Fields', ({ fields = [] }) => fields.join(', ')],
          ['Unique', ({ unique }) => (unique === true ? 'yes' : 'no')],
          ['State', ({ state = '' }) => <Badge level={LEVELS[state] ?? 'critical'}>{state}</Badge>],
          ['#Indexed keys', ({ keys }) => count(keys)],
        ]}
      />
      {indexes?.map(
        ({ namespace, name, detail }) =>
          detail && (
            <p key={`${namespace}/${name}`} class="notice critical">
              <b>{name}:</b> {detail}
            </p>
          ),
      )}
    </>
  );
}
