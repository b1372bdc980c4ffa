/** Logs the user in, and shows the views that its roles allow. The address says which one. */
import { KvError } from '@kvstore/client';
import type { FunctionComponent } from 'preact';
import { useEffect, useRef, useState } from 'preact/hooks';
import { BackupsView } from './backups/backups-view.tsx';
import { ClusterView } from './cluster/cluster-view.tsx';
import { linkTo } from './keys/address.ts';
import { othersWithDrafts, useDrafts } from './keys/drafts.ts';
import { IndexesView } from './indexes-view.tsx';
import { KeysView } from './keys/keys-view.tsx';
import { LocksView } from './locks-view.tsx';
import { MembersView } from './members-view.tsx';
import { Badge, Confirm, Field, Form, Problem } from './parts/controls.tsx';
import { useAction } from './parts/hooks.ts';
import { may } from './permissions.ts';
import { RolesView } from './roles-view.tsx';
import { SeriesView } from './series-view.tsx';
import { type Credentials, openSession, type Permission, type Session } from './session.ts';
import { SinksView } from './sinks-view.tsx';
import { UsageView } from './usage/usage-view.tsx';
import { WatchView } from './watch-view.tsx';

interface View {
  readonly title: string;
  /** One of them. */
  readonly needs: readonly Permission[];
  /** `query` is what follows the view's name and a `?` in the address. */
  readonly Content: FunctionComponent<{ readonly session: Session; readonly query: string }>;
}

const VIEWS: readonly View[] = [
  { title: 'Cluster', needs: ['cluster:read'], Content: ClusterView },
  { title: 'Keys', needs: ['kvstore:read', 'kvstore:list', 'kvstore:write'], Content: KeysView },
  { title: 'Indexes', needs: ['cluster:read'], Content: IndexesView },
  { title: 'Usage', needs: ['kvstore:list'], Content: UsageView },
  { title: 'Series', needs: ['kvstore:list'], Content: SeriesView },
  { title: 'Watch', needs: ['kvstore:read'], Content: WatchView },
  { title: 'Sinks', needs: ['cluster:read'], Content: SinksView },
  { title: 'Locks', needs: ['kvstore:list'], Content: LocksView },
  { title: 'Members', needs: ['cluster:read'], Content: MembersView },
  { title: 'Backups', needs: ['backup:read'], Content: BackupsView },
  { title: 'Roles', needs: ['cluster:access'], Content: RolesView },
];
/** Roles may change while the page is open. */
const STANDING_MS = 5_000;

const hashOf = ({ title }: View): string => `#${title.toLowerCase()}`;

export function App() {
  const [session, setSession] = useState<Session | 'asking' | 'locked'>('asking');
  const [hash = '', query = ''] = useHash().split(/\?(.*)/s);
  const [unreachable, setUnreachable] = useState<unknown>();
  const known = typeof session === 'object' ? session : undefined;
  useEffect(() => {
    if (session === 'locked') return undefined;
    let isCurrent = true;
    const ask = async (): Promise<void> => {
      try {
        const next = known
          ? { ...known, standing: await known.kv.call('WhoAmI', {}, { retry: false }) }
          : await openSession();
        if (isCurrent) setSession(next);
        setUnreachable(undefined);
      } catch (error) {
        if (!KvError.is(error, 'UNAUTHENTICATED')) setUnreachable(error);
        else if (isCurrent) setSession('locked');
      }
    };
    if (known === undefined) void ask();
    const timer = setInterval(ask, STANDING_MS);
    return () => {
      isCurrent = false;
      clearInterval(timer);
    };
  }, [session]);
  const views = VIEWS.filter(({ needs }) => known && needs.some((it) => may(known.standing, it)));
  const view = views.find((each) => hashOf(each) === hash) ?? views[0];
  const { cluster, gateway, version } = document.body.dataset;
  return (
    <>
      <header>
        <p class="brand">
          <b>KVStore</b> {cluster}
        </p>
        <nav aria-label="Views">
          {views.map((each) => (
            <a href={hashOf(each)} aria-current={each === view ? 'page' : undefined}>
              {each.title}
            </a>
          ))}
        </nav>
        {known?.credentials && <LogOut session={known} onLogOut={() => setSession('locked')} />}
      </header>
      <main>
        {session === 'asking' && <Problem of={unreachable} />}
        {session === 'locked' && <Login onSession={setSession} />}
        {known && view && (
          <Shown key={view.title} view={view} session={known} query={query} isAsked={hash !== ''} />
        )}
        {known && !view && <p>The roles of {known.standing.principal} allow nothing here.</p>}
      </main>
      <footer>
        {gateway}, version {version} · <a href="docs">REST API</a> · <a href="graphql">GraphQL</a>
      </footer>
    </>
  );
}

function LogOut({ session, onLogOut }: { session: Session; onLogOut: () => void }) {
  const drafts = useDrafts(session);
  const logOut = (): void => {
    drafts.clear();
    onLogOut();
  };
  return (
    <div class="user">
      {session.standing.principal}{' '}
      {drafts.all.length === 0 ? (
        <button onClick={logOut}>Log out</button>
      ) : (
        <Confirm
          label="Log out"
          question="Log out and lose your unsaved changes?"
          onConfirm={logOut}
        />
      )}
    </div>
  );
}

function Unsaved({ session }: { session: Session }) {
  const { all } = useDrafts(session);
  const others = othersWithDrafts(session);
  if (all.length + others.length === 0) return null;
  return (
    <p class="unsaved">
      <Badge level="warning">Not saved:</Badge>
      {all.map(({ namespace, key }) => (
        <a class="key" href={linkTo({ namespace, key })}>
          {key}
        </a>
      ))}
      {others.map((user) => (
        <span>changes of {user}, who can log in again to save them</span>
      ))}
    </p>
  );
}

interface ShownProps {
  readonly view: View;
  readonly session: Session;
  readonly query: string;
  readonly isAsked: boolean;
}

/** The keyboard continues in a view that was asked for. */
function Shown({ view, session, query, isAsked }: ShownProps) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    if (isAsked) heading.current?.focus();
  }, []);
  return (
    <>
      <div class="title">
        <h1 ref={heading} tabIndex={-1}>
          {view.title}
        </h1>
        <Unsaved session={session} />
      </div>
      <view.Content session={session} query={query} />
    </>
  );
}

function Login({ onSession }: { onSession: (session: Session) => void }) {
  const action = useAction();
  const logIn = (credentials: Credentials) =>
    action.run(async () => onSession(await openSession(credentials)));
  return (
    <section class="narrow">
      <h1>Log in</h1>
      <Form
        stacked
        onSubmit={({ username = '', secret = '' }) => logIn({ username: username.trim(), secret })}
      >
        <Field label="User, unless you have a token" name="username" autocomplete="username" />
        <Field label="Password or token" name="secret" type="password" required />
        <button class="primary">Log in</button>
      </Form>
      <Problem of={action.error} />
    </section>
  );
}

function useHash(): string {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const follow = (): void => setHash(location.hash);
    addEventListener('hashchange', follow);
    return () => removeEventListener('hashchange', follow);
  }, []);
  return hash;
}
