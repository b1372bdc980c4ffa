/**
 * The root component: logs the user in, and shows the views that the user's roles allow. The URL
 * fragment selects the view.
 */
import { KvError } from '@kvstore/client';
import { useEffect, useRef, useState } from 'preact/hooks';
import { othersWithDrafts, useDrafts } from './keys/drafts.ts';
import { KeyLink } from './keys/key-link.tsx';
import { useLocalCopy } from './local-copy.ts';
import { Badge, ConfirmButton, Field, Form, ErrorNotice } from './parts/controls.tsx';
import { useAction } from './parts/hooks.ts';
import { type Credentials, openSession, type Session } from './session.ts';
import { DEFAULT_VIEWS, sectionsFor, type View } from './views.ts';

/**
 * How often the user's permissions are reloaded, because roles may change while the page is open.
 */
const PERMISSIONS_REFRESH_MS = 5_000;

/**
 * Holds the login state, which is one of:
 *   - 'asking': at first, the page tries to open a session without credentials.
 *   - 'locked': the login form is shown. Any UNAUTHENTICATED answer here leads to this state.
 *   - A `Session`, whose permissions are reloaded periodically.
 */
function useSession() {
  const [session, setSession] = useState<Session | 'asking' | 'locked'>('asking');
  const [connectionError, setConnectionError] = useState<unknown>();
  const activeSession = typeof session === 'object' ? session : undefined;
  useEffect(() => {
    if (session === 'locked') return undefined;
    // Cleared when `session` changes, so that a late reply cannot undo a logout.
    let isCurrent = true;
    const refreshSession = async (): Promise<void> => {
      try {
        const next = activeSession
          ? {
              ...activeSession,
              access: await activeSession.kv.call('WhoAmI', {}, { retry: false }),
            }
          : await openSession();
        if (isCurrent) setSession(next);
        setConnectionError(undefined);
      } catch (error) {
        if (!KvError.is(error, 'UNAUTHENTICATED')) setConnectionError(error);
        else if (isCurrent) setSession('locked');
      }
    };
    if (activeSession === undefined) refreshSession().catch(reportError);
    const timer = setInterval(refreshSession, PERMISSIONS_REFRESH_MS);
    return () => {
      isCurrent = false;
      clearInterval(timer);
    };
  }, [session]);
  return { session, activeSession, setSession, connectionError };
}

export function App() {
  // Split the fragment at its first `?`.
  const [hash = '', query = ''] = useHash().split(/\?(.*)/s);
  const { session, activeSession, setSession, connectionError } = useSession();
  const sections = activeSession ? sectionsFor(activeSession) : [];
  const views = sections.flatMap((each) => each.views);
  const viewAt = (wanted: string) => views.find((each) => each.hash === wanted);
  const view = [hash, ...DEFAULT_VIEWS].map(viewAt).find(Boolean) ?? views[0];
  const section = view && sections.find((each) => each.views.includes(view));
  const { cluster, gateway, version } = document.body.dataset;
  return (
    <>
      <header>
        <p class="brand">
          <b>KVStore</b> {cluster}
        </p>
        <nav aria-label="Sections">
          {sections.map((each) => (
            <a
              href={each.views[0]?.hash ?? '#'}
              aria-current={each === section ? 'true' : undefined}
            >
              {each.title}
            </a>
          ))}
          {/* Why in new tabs: the login and unsaved changes end with this page. */}
          <a href="docs" target="_blank">
            REST API
          </a>
          <a href="graphql" target="_blank">
            GraphQL
          </a>
        </nav>
        {activeSession?.credentials && (
          <LogOut session={activeSession} onLogOut={() => setSession('locked')} />
        )}
        {activeSession?.access.guest && (
          <div class="user">
            <button onClick={() => setSession('locked')}>Log in</button>
          </div>
        )}
      </header>
      <main>
        {section && (
          <nav aria-label="Views">
            {section.views.map((each) => (
              <a href={each.hash} aria-current={each === view ? 'page' : undefined}>
                {each.title}
              </a>
            ))}
          </nav>
        )}
        {session === 'asking' && <ErrorNotice of={connectionError} />}
        {session === 'locked' && <Login onSession={setSession} />}
        {activeSession && view && (
          <ViewFrame
            key={view.title}
            view={view}
            session={activeSession}
            query={query}
            isSelectedByUrl={hash !== ''}
          />
        )}
        {activeSession && !view && (
          <p>The roles of {activeSession.access.principal} do not grant access to this page.</p>
        )}
      </main>
      <footer>
        {gateway}, version {version}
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
      {session.access.principal}{' '}
      {drafts.all.length === 0 ? (
        <button onClick={logOut}>Log out</button>
      ) : (
        <ConfirmButton
          label="Log out"
          question="Log out and lose your unsaved changes?"
          onConfirm={logOut}
        />
      )}
    </div>
  );
}

function UnsavedDrafts({ session }: { session: Session }) {
  const { all: ownDrafts } = useDrafts(session);
  const otherUsers = othersWithDrafts(session);
  if (ownDrafts.length + otherUsers.length === 0) return null;
  return (
    <p class="unsaved">
      <Badge level="warning">Not saved:</Badge>
      {ownDrafts.map(({ namespace, key }) => (
        <KeyLink namespace={namespace} name={key} />
      ))}
      {otherUsers.map((user) => (
        <span>changes by {user}, who can log in again to save them</span>
      ))}
    </p>
  );
}

function LocalCopyNotice() {
  if (!useLocalCopy()) return null;
  return (
    <p>
      <Badge level="warning">Not the primary:</Badge> keys come from this region’s copy.
    </p>
  );
}

interface ViewFrameProps {
  readonly view: View;
  readonly session: Session;
  readonly query: string;
  readonly isSelectedByUrl: boolean;
}

/** Renders a view. If the URL selected the view, its heading gets the keyboard focus. */
function ViewFrame({ view, session, query, isSelectedByUrl }: ViewFrameProps) {
  const heading = useRef<HTMLHeadingElement>(null);
  useEffect(() => {
    if (isSelectedByUrl) heading.current?.focus();
  }, []);
  return (
    <>
      <div class="title">
        <h1 ref={heading} tabIndex={-1}>
          {view.title}
        </h1>
        <LocalCopyNotice />
        <UnsavedDrafts session={session} />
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
        <Field label="User (leave empty for a token)" name="username" autocomplete="username" />
        <Field label="Password or token" name="secret" type="password" required />
        <button class="primary">Log in</button>
      </Form>
      <ErrorNotice of={action.error} />
    </section>
  );
}

function useHash(): string {
  const [hash, setHash] = useState(location.hash);
  useEffect(() => {
    const onHashChange = (): void => setHash(location.hash);
    addEventListener('hashchange', onHashChange);
    return () => removeEventListener('hashchange', onHashChange);
  }, []);
  return hash;
}
