/**
 * The active-active namespaces: how far each is behind the other region, and its conflicts. A
 * leading `#` in a column title marks a numeric column.
 */
import type { ReplyOf } from '@kvstore/client';
import { Badge, Table } from '../parts/controls.tsx';
import { formatCount } from '../parts/format.ts';

/** The badge level of each state. Any other state is shown as a warning. */
const LEVELS: Readonly<Record<string, string>> = { active: 'ok', stopped: 'critical' };

export function ActiveNamespaces({ rows }: { rows: ReplyOf<'Status'>['active'] }) {
  return (
    <Table
      title="Active-active"
      rows={rows}
      idOf={({ namespace = '' }) => namespace}
      columns={[
        ['Namespace', ({ namespace }) => namespace],
        ['State', ({ state = '' }) => <Badge level={LEVELS[state] ?? 'warning'}>{state}</Badge>],
        [
          '#Age',
          ({ age_ms: ms }) =>
            typeof ms === 'number' ? `${formatCount(Math.ceil(ms / 1_000))} s` : '',
        ],
        ['#Backlog', ({ backlog }) => formatCount(backlog)],
        ['#Conflicts', ({ conflicts }) => formatCount(conflicts)],
      ]}
    />
  );
}
