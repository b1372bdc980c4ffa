/** The examples of the guide to analysing data and of the pages that continue it, and `top` with several gateways. */
import { freePort } from '@kvstore/testing';
import { runCli } from '../../support/command-line.ts';
import type { Store } from '../../support/store.ts';
import { testExamplesOf } from './examples.ts';

export function testAnalytics(store: Store): void {
  testExamplesOf(
    [
      'docs/build/analytics.md',
      'docs/reference/analytics-rules.md',
      'docs/reference/series.md',
      'docs/reference/graphs.md',
      'docs/reference/csv.md',
    ],
    store,
  );

  test('top covers each gateway once, and names one that does not answer', async () => {
    const down = `http://127.0.0.1:${await freePort()}`;
    const endpoints = [...store.endpoints, store.rest, down].join();
    const { stderr } = await runCli(['top', '--endpoints', endpoints]);
    expect(stderr).toContain(`${down} is not counted`);
    const gateways = /counted: the requests to (.*) in/.exec(stderr)?.[1]?.split(', ');
    expect(gateways).toHaveLength(store.endpoints.length);
  });
}
