/**
 * The root component: logs the user in, and shows the views that the user's roles allow. The URL
 * fragment selects the view.
 */
import { useEffect, useRef, useState } from 'preact/hooks';
import { othersWithDrafts, useDrafts } from './keys/drafts.ts';
import { KeyLink } from './keys/key-link.tsx';
import { useLocalCopy } from './local-copy.ts';
import { LoginForm, useLogin } from './login.tsx';
import { Badge, ConfirmButton, ErrorNotice } from './parts/controls.tsx';
import { useWindowEvent } from './parts/hooks.ts';
import type { Session, ViewProps } from './session.ts';
import { DEFAULT_VIEWS, sectionsFor, type View } from './views.ts';

export function App() {
  const [fragment, setFragment] = useState(location.hash);
  useWindowEvent('hashchange', () => setFragment(location.hash));
  // Split the fragment at its first `?`.
  const [hash = '', query = ''] = fragment.split(/\?(.*)/s);
  const { session, prompt, connectionError, logIn, logOut } = useLogin();
  const sections = session ? sectionsFor(session) : [];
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
        {session?.credentials && <LogOut session={session} onLogOut={() => logOut()} />}
        {session?.access.guest && (
          <div class="user">
            <button onClick={() => logOut()}>Log in</button>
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
        {!session && !prompt && <ErrorNotice of={connectionError} />}
        {prompt && <LoginForm prompt={prompt} onSession={logIn} />}
        {session && view && (
          <ViewFrame
            key={view.title}
            view={view}
            session={session}
            query={query}
            logOut={logOut}
            isDisconnected={connectionError !== undefined}
            isSelectedByUrl={hash !== ''}
          />
        )}
        {session && !view && (
          <p>The roles of {session.access.principal} do not grant access to this page.</p>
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
      <span title={session.access.principal}>{session.access.principal}</span>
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

interface ViewFrameProps extends ViewProps {
  readonly view: View;
  readonly isDisconnected: boolean;
  readonly isSelectedByUrl: boolean;
}

/** Renders a view. If the URL selected the view, its heading gets the keyboard focus. */
function ViewFrame({ view, isDisconnected, isSelectedByUrl, ...props }: ViewFrameProps) {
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
        {isDisconnected && (
          <p>
            <Badge level="critical">No connection:</Badge> this page may be outdated.
          </p>
        )}
        <LocalCopyNotice />
        <UnsavedDrafts session={props.session} />
      </div>
      <view.Content {...props} />
    </>
  );
}
