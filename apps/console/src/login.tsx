/** The login state of the page, and the form that logs a user in. */
import { KvError } from '@kvstore/client';
import { useLayoutEffect, useRef, useState } from 'preact/hooks';
import { ActionOutcome, Field, Form, Notice } from './parts/controls.tsx';
import { useAction, useLoaded } from './parts/hooks.ts';
import { type Credentials, type LoginPrompt, openSession, type Session } from './session.ts';

/** How often the connection and the user's permissions are checked. */
const CHECK_MS = 5_000;

/**
 * At first, the page tries to open a session without credentials. A `prompt` replaces the session
 * once the store refuses it.
 *
 * After a lost connection or a change of access, the session gets a new client. That reloads
 * everything that a view has loaded with the old one.
 */
export function useLogin() {
  const [{ session, prompt }, setState] = useState<{ session?: Session; prompt?: LoginPrompt }>({});
  const wasDisconnected = useRef(false);
  const { value: checked, error } = useLoaded(
    async () => (prompt ? undefined : openSession(session?.credentials)),
    [prompt],
    CHECK_MS,
  );
  useLayoutEffect(() => {
    if (prompt) return;
    if (KvError.is(error, 'UNAUTHENTICATED')) setState({ prompt: promptAfter(session) });
    else if (checked && !error && (wasDisconnected.current || !hasSameAccess(checked, session)))
      setState({ session: checked });
    wasDisconnected.current = error !== undefined;
  }, [checked, error]);
  return {
    session,
    prompt,
    connectionError: error,
    logIn: (opened: Session) => setState({ session: opened }),
    logOut: (next: LoginPrompt = {}) => setState({ prompt: next }),
  };
}

function hasSameAccess(a: Session, b: Session | undefined): boolean {
  return JSON.stringify({ ...a.access, time: 0 }) === JSON.stringify({ ...b?.access, time: 0 });
}

function promptAfter(refused: Session | undefined): LoginPrompt {
  if (refused === undefined) return {};
  const { credentials } = refused;
  if (credentials === undefined) return { reason: 'The store now needs a user or a token.' };
  const secret = credentials.username === '' ? 'token' : 'password';
  return { username: credentials.username, reason: `The store no longer accepts your ${secret}.` };
}

export function LoginForm({
  prompt,
  onSession,
}: {
  prompt: LoginPrompt;
  onSession: (session: Session) => void;
}) {
  const action = useAction();
  const logIn = (credentials: Credentials) =>
    action.run(async () => onSession(await openSession(credentials)));
  return (
    <section class="narrow">
      <h1>Log in</h1>
      {prompt.reason && <Notice level="hint" text={prompt.reason} />}
      <Form
        stacked
        onSubmit={({ username = '', secret = '' }) => logIn({ username: username.trim(), secret })}
      >
        <Field
          label="User (leave empty for a token)"
          name="username"
          autocomplete="username"
          defaultValue={prompt.username ?? ''}
        />
        <Field label="Password or token" name="secret" type="password" required />
        <button class="primary">Log in</button>
      </Form>
      <ActionOutcome of={action} />
    </section>
  );
}
