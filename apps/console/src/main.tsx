/** The console: a page at `/` of every gateway. It uses only the public API, through the client library. */
import 'uplot/dist/uPlot.min.css';
import './console.css';
import { render } from 'preact';
import { App } from './app.tsx';
import { hasDrafts } from './keys/drafts.ts';

addEventListener('beforeunload', (event) => {
  if (hasDrafts()) event.preventDefault();
});

render(<App />, document.body.appendChild(document.createElement('div')));
