import { StrictMode, useState } from 'react';
import { createRoot } from 'react-dom/client';
import { Form } from './action.tsx';
import { Board } from './board.tsx';
import { Presence } from './presence.tsx';
import { logIn, nameOf, type Session } from './session.ts';

function App() {
  const [session, setSession] = useState<Session>();
  if (session === undefined) return <Login onSession={setSession} />;
  const logOut = (): void => {
    setSession(undefined);
    session.kv.close().catch(reportError);
  };
  return (
    <>
      <header>
        <h1>Board</h1>
        <Presence {...session} />
        <button onClick={logOut}>Log out {nameOf(session.sub)}</button>
      </header>
      <Board {...session} />
    </>
  );
}

function Login({ onSession }: { onSession: (session: Session) => void }) {
  return (
    <>
      <h1>Board</h1>
      <Form onSubmit={({ username = '', secret = '' }) => logIn(username, secret).then(onSession)}>
        <label>
          User, unless you have a token
          <input name="username" autoComplete="username" />
        </label>
        <label>
          Password or token
          <input name="secret" type="password" required />
        </label>
        <button>Log in</button>
      </Form>
    </>
  );
}

createRoot(document.getElementById('root') as HTMLElement).render(
  <StrictMode>
    <App />
  </StrictMode>,
);
