/**
 * The views of the console in their two sections. Never change a view's `hash`, because people have
 * saved links to it.
 */
import type { FunctionComponent } from 'preact';
import { BackupsView } from './backups/backups-view.tsx';
import { ClusterView } from './cluster/cluster-view.tsx';
import { IndexesView } from './indexes/indexes-view.tsx';
import { KeysView } from './keys/keys-view.tsx';
import { LocksView } from './locks-view.tsx';
import { MembersView } from './members-view.tsx';
import { hasPermission } from './permissions.ts';
import { RolesView } from './access/roles-view.tsx';
import { SchemasView } from './schemas/schemas-view.tsx';
import { SeriesView } from './series-view.tsx';
import type { Permission, Session, ViewProps } from './session.ts';
import { SinksView } from './sinks-view.tsx';
import { UsageView } from './usage/usage-view.tsx';
import { WatchView } from './watch/watch-view.tsx';

export interface View {
  readonly title: string;
  readonly hash: string;
  /** The user needs at least one of these permissions. */
  readonly requiresAnyOf: readonly Permission[];
  readonly Content: FunctionComponent<ViewProps>;
}

interface Section {
  readonly title: string;
  readonly views: readonly View[];
}

/** If the URL names no view that the user may see, the first of these that is allowed is shown. */
export const DEFAULT_VIEWS = ['#keys', '#cluster'];

const DATA: readonly View[] = [
  {
    title: 'Keys',
    hash: '#keys',
    requiresAnyOf: ['kvstore:read', 'kvstore:list', 'kvstore:write', 'kvstore:create'],
    Content: KeysView,
  },
  {
    title: 'Indexes',
    hash: '#indexes',
    requiresAnyOf: ['cluster:read', 'kvstore:list'],
    Content: IndexesView,
  },
  { title: 'Schemas', hash: '#schemas', requiresAnyOf: ['cluster:read'], Content: SchemasView },
  { title: 'Series', hash: '#series', requiresAnyOf: ['kvstore:list'], Content: SeriesView },
  { title: 'Watch', hash: '#watch', requiresAnyOf: ['kvstore:read'], Content: WatchView },
  { title: 'Locks', hash: '#locks', requiresAnyOf: ['kvstore:list'], Content: LocksView },
  { title: 'Usage', hash: '#usage', requiresAnyOf: ['kvstore:list'], Content: UsageView },
];
const CLUSTER: readonly View[] = [
  { title: 'Overview', hash: '#cluster', requiresAnyOf: ['cluster:read'], Content: ClusterView },
  { title: 'Members', hash: '#members', requiresAnyOf: ['cluster:read'], Content: MembersView },
  { title: 'Sinks', hash: '#sinks', requiresAnyOf: ['cluster:read'], Content: SinksView },
  { title: 'Backups', hash: '#backups', requiresAnyOf: ['backup:read'], Content: BackupsView },
  { title: 'Roles', hash: '#roles', requiresAnyOf: ['cluster:access'], Content: RolesView },
];

/** The sections and views that the user's roles allow. */
export function sectionsFor({ access }: Session): readonly Section[] {
  const isAllowed = ({ requiresAnyOf }: View): boolean =>
    requiresAnyOf.some((each) => hasPermission(access, each));
  return [
    { title: 'Data', views: DATA.filter(isAllowed) },
    { title: 'Cluster', views: CLUSTER.filter(isAllowed) },
  ].filter(({ views }) => views.length > 0);
}
