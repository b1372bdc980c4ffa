/** The examples of the page on analytics, and `top` with several gateways. */
import { execFile } from 'node:child_process';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { freePort } from '@kvstore/testing';
import { root } from '../../support/node-process.ts';
import type { Store } from '../../support/store.ts';
import { testExamplesOf } from './examples.ts';

export function testAnalytics(store: Store): void {
  testExamplesOf('docs/build/analytics.md', store);

  test('top covers each gateway once, and names one that does not answer', async () => {
    const down = `http://127.0.0.1:${await freePort()}`;
    const endpoints = [...store.endpoints, store.rest, down].join();
    const words = [join(root, 'dist/cli/main.js'), 'top', '--endpoints', endpoints];
    const { stderr } = await promisify(execFile)(process.execPath, words);
    expect(stderr).toContain(`${down} is not counted`);
    const gateways = /counted: the requests to (.*) in/.exec(stderr)?.[1]?.split(', ');
    expect(gateways).toHaveLength(store.endpoints.length);
  });
}
