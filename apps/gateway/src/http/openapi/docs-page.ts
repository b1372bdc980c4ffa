/** The page at `/docs`: Swagger UI for `/openapi.json`. */
import { EVENT_STREAM } from '../accept.ts';
import type { FramedPage } from '../pages/page-frame.ts';

const STYLE = `
  html.dark-mode, html.dark-mode .swagger-ui { background: var(--page); }
  /* An operation that is opened before the document is whole would never show. */
  body:not([data-ready]) #api { pointer-events: none; }
  #api .wrapper { max-width: 76rem; padding: 0 1rem; }
  #api :is(h1, h2, h3, h4, h5, p, li, .opblock-tag, .btn) { font-family: inherit; }
  #api .info { margin: 1rem 0; }
  #api .info .title { font-size: 1.4rem; color: var(--text); }
  #api .info code { color: var(--text); }
  #api .btn.authorize { color: var(--accent); border-color: var(--accent); }
  #api .btn.authorize svg { fill: var(--accent); }
  #api .info a { color: var(--accent); }
  #api .scheme-container { margin: 0; padding: 0; background: none; box-shadow: none; }
  #api .schemes-server-container, #api .response-col_links { display: none; }
`;

const WATCH_SECONDS = 5;
const WATCH_BYTES_MAX = 100_000;

const SCRIPT = `
  // Swagger UI shows an answer only when it has ended, so this ends a stream of events.
  const userFetch = async (url, request) => {
    const answer = await fetch(url, request);
    if (!answer.headers.get('content-type')?.startsWith('${EVENT_STREAM}')) return answer;
    const note = ': This page ends a watch after ${WATCH_SECONDS} s. To follow it, use curl -N.\\n\\n';
    let bytes = 0;
    const beginning = new TransformStream({
      start(stream) {
        stream.enqueue(new TextEncoder().encode(note));
        setTimeout(() => stream.terminate(), ${WATCH_SECONDS * 1_000});
      },
      transform(chunk, stream) {
        stream.enqueue(chunk);
        bytes += chunk.length;
        if (bytes > ${WATCH_BYTES_MAX}) stream.terminate();
      },
    });
    return new Response(answer.body.pipeThrough(beginning), answer);
  };
  const dark = matchMedia('(prefers-color-scheme: dark)');
  const showColours = () => document.documentElement.classList.toggle('dark-mode', dark.matches);
  dark.addEventListener('change', showColours);
  showColours();
  SwaggerUIBundle({
    url: new URL('openapi.json', document.baseURI).href,
    dom_id: '#api',
    deepLinking: true,
    displayRequestDuration: true,
    tryItOutEnabled: true,
    validatorUrl: null,
    requestInterceptor: (request) => Object.assign(request, { userFetch }),
    defaultModelsExpandDepth: 0,
    onComplete: () => { document.body.dataset.ready = 'yes'; },
  });
`;

export const DOCS_PAGE: FramedPage = {
  path: 'docs',
  files: { style: 'swagger-ui.css', script: 'swagger-ui-bundle.js' },
  style: STYLE,
  script: SCRIPT,
  body: '<div id="api"></div>',
};
