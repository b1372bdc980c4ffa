/**
 * The page at `/graphql` for browsers: GraphiQL, with subscriptions.
 *
 * Invariant: credentials stay in memory. The page therefore has its own login form, and disables
 * the header editor, whose content GraphiQL would store in its history.
 */
import type { FramedPage } from '../http/pages/page-frame.ts';
import { EXAMPLES_SCRIPT } from './graphiql-examples.ts';

/**
 * GraphiQL takes colours as hue, saturation and lightness. The three `--color-*` values equal
 * `--accent`, `--text` and `--page` of the web console (`apps/console`).
 */
const STYLE = `
  body { display: flex; flex-direction: column; height: 100dvh; }
  #graphiql { flex: 1; min-height: 0; }
  :is(#login, #account):not([hidden]) { display: flex; flex-wrap: wrap; align-items: last baseline; gap: .5rem 1rem; padding: .5rem 1rem; border-bottom: 1px solid var(--line); }
  #login label { display: grid; color: var(--faint); }
  #problem { color: var(--critical); }
  :is(#login, #account) :is(input, button) { padding: .25rem .6rem; font: inherit; color: var(--text); background: var(--panel); border: 1px solid var(--line); border-radius: 6px; }
  .graphiql-logo { display: none; }
  :root body * {
    --font-family: system-ui, sans-serif !important;
    --font-family-mono: ui-monospace, monospace !important;
    --color-primary: 212, 92%, 45% !important;
    --color-neutral: 213, 13%, 14% !important;
    --color-base: 0, 0%, 100% !important;
  }
  @media (prefers-color-scheme: dark) {
    :root body * {
      --color-primary: 214, 93%, 62% !important;
      --color-neutral: 208, 35%, 93% !important;
      --color-base: 216, 28%, 7% !important;
    }
  }
  @media (max-width: 40rem) {
    .graphiql-container #graphiql-session { flex-direction: column; }
    .graphiql-container #graphiql-session > * { min-height: 0; }
  }
`;

/**
 * The page's script. GraphiQL starts without credentials, and the login form appears once a request
 * is refused. A login renders GraphiQL again, with a fetcher that sends the credentials. The
 * element `account` is visible only while a user is logged in. `EXAMPLES_SCRIPT` defines
 * `examplesFor`.
 */
const SCRIPT = `${EXAMPLES_SCRIPT}
  // The dialogs of GraphiQL add a style element, which needs the page's CSP nonce.
  window.__webpack_nonce__ = document.currentScript.nonce;
  const url = new URL('graphql', document.baseURI).href;
  const login = document.getElementById('login');
  const link = new URLSearchParams(location.search);
  const root = libraries.createRoot(document.getElementById('graphiql'));
  const account = document.getElementById('account');
  const problem = document.getElementById('problem');
  const LOST = 'The connection to the gateway was lost. Run the subscription again.';

  function askForLogin(isAsked) {
    login.hidden = !isAsked;
    account.hidden = isAsked;
  }

  /** Checks error codes, because the HTTP status is 200 if a request is refused during execution. */
  function askForLoginIfRefused(result) {
    const problems = result?.errors?.map((it) => it.extensions) ?? [result];
    if (problems.some((it) => it?.code === 'UNAUTHENTICATED')) askForLogin(true);
    // A guest gets 403 in place of 401.
    if (account.hidden && problems.some((it) => it?.code === 'PERMISSION_DENIED')) askForLogin(true);
    return result;
  }

  /** \`error\` is a list of GraphQL errors, an event of the socket, or an Error with its close code and reason. */
  function subscriptionError(error) {
    if (Array.isArray(error)) return askForLoginIfRefused({ errors: error }).errors;
    if (!error.message?.includes('UNAUTHENTICATED')) return { message: LOST, cause: error.message };
    askForLogin(true);
    return { message: 'Log in, and run the subscription again.' };
  }

  function fetcherWith(headers) {
    const fetcher = libraries.createGraphiQLFetcher({
      url, headers, fetch: (...request) => fetch(...request), enableIncrementalDelivery: false,
      subscriptionUrl: url.replace(/^http/, 'ws'), wsConnectionParams: headers,
    });
    return async (...request) => {
      const answer = await fetcher(...request);
      if (!answer[Symbol.asyncIterator]) return askForLoginIfRefused(answer);
      // Check the login over HTTP first. A refused WebSocket is retried for half a minute before it reports why.
      const probe = await fetcher({ query: '{ __typename }' }).catch(() => undefined);
      if (probe?.code === 'UNAUTHENTICATED') {
        answer.return();
        return askForLoginIfRefused(probe);
      }
      // A hand-written iterator: with a generator, the Stop button would wait for the next event.
      const events = {
        next: () => answer.next().then(
          (step) => ({ ...step, value: askForLoginIfRefused(step.value) }),
          (error) => Promise.reject(subscriptionError(error)),
        ),
        return: () => answer.return(),
      };
      return { [Symbol.asyncIterator]: () => events };
    };
  }

  /** With a new fetcher, GraphiQL loads the schema again. */
  function show(headers) {
    root.render(libraries.createElement(libraries.GraphiQL, {
      fetcher: fetcherWith(headers),
      defaultQuery: sessionStorage.examples,
      query: link.get('query') ?? undefined,
      variables: link.get('variables') ?? undefined,
      storage: sessionStorage,
      isHeadersEditorEnabled: false,
      showPersistHeadersSettings: false,
      forcedTheme: 'system',
      onSchemaChange() {
        document.body.dataset.ready = 'yes';
      },
    }));
  }

  /** Replaces the examples in the editor, unless the user has changed them. */
  function offerExamples(identity) {
    const editor = document.querySelector('.graphiql-query-editor .CodeMirror')?.CodeMirror;
    const isUnchanged = editor?.getValue() === sessionStorage.examples;
    sessionStorage.examples = examplesFor(identity);
    if (isUnchanged) editor?.setValue(sessionStorage.examples);
  }

  /** A visitor may have rights without a login, by a client certificate or a public role. */
  async function start() {
    if (sessionStorage.examples === undefined) {
      const answer = await fetch('api/v1/whoami').catch(() => undefined);
      offerExamples(answer?.ok ? await answer.json() : { everything_allowed: true });
    }
    show({});
  }

  async function logIn(user, headers) {
    const answer = await fetch('api/v1/whoami', { headers });
    const identity = await answer.json();
    if (!answer.ok) throw new Error(identity.detail);
    account.firstChild.textContent = 'Logged in as ' + (user || identity.principal);
    offerExamples(identity);
    login.reset();
    askForLogin(false);
    document.querySelector('.result-window .CodeMirror')?.CodeMirror.setValue('');
    show(headers);
  }

  login.addEventListener('submit', (event) => {
    event.preventDefault();
    const user = login.elements.user.value.trim();
    const secret = login.elements.token.value;
    const pair = String.fromCharCode(...new TextEncoder().encode(user + ':' + secret));
    const authorization = user === '' ? 'Bearer ' + secret.trim() : 'Basic ' + btoa(pair);
    problem.textContent = '';
    logIn(user, { authorization }).catch((error) => (problem.textContent = error.message));
  });
  // Logging out reloads the page, which drops credentials, results and subscriptions. Editor tabs are kept.
  account.lastChild.addEventListener('click', () => location.reload());
  start();
`;

export const GRAPHIQL_PAGE: FramedPage = {
  path: 'graphql',
  files: { style: 'graphiql.css', script: 'graphiql.js' },
  style: STYLE,
  script: SCRIPT,
  body: `<form id="login" hidden>
<label>User, unless you have a token <input id="user" autocomplete="username" spellcheck="false"></label>
<label>Password or token <input id="token" type="password" autocomplete="current-password" required></label>
<button>Log in</button>
<span id="problem" role="alert"></span>
</form>
<div id="account" hidden><span></span><button>Log out</button></div>
<div id="graphiql"></div>`,
};
