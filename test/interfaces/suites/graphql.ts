/** Tests GraphQL with the examples of its manual. */
import { execFileSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { codegenScalars } from '@kvstore/client/graphql';
import { eventually } from '@kvstore/testing';
import {
  buildClientSchema,
  buildSchema,
  getIntrospectionQuery,
  type IntrospectionQuery,
  lexicographicSortSchema,
  printSchema,
} from 'graphql';
import { createClient } from 'graphql-ws';
import { root } from '../../support/member.ts';
import { Program } from '../../support/program.ts';
import { codeOf } from '../../support/quick-start.ts';
import type { Store } from '../../support/store.ts';

const MANUAL = 'docs/build/graphql.md';
const REFERENCE = 'docs/reference/graphql.md';

export function testGraphql(store: Store): void {
  /** Replaces the default gateway address in the manual's code with this store's. */
  function onThisStore(code: string): string {
    const address = '127.0.0.1:8080';
    expect(code).toContain(address);
    return code.replaceAll(address, new URL(store.rest).host);
  }

  async function ask(query: string, operationName?: string): Promise<unknown> {
    const headers = { 'content-type': 'application/json' };
    const body = JSON.stringify({ query, operationName });
    return (await fetch(`${store.rest}/graphql`, { method: 'POST', headers, body })).json();
  }

  test('the quick start of the manual does what it says', () => {
    const commands = codeOf(MANUAL, 'Quick start', 'sh');
    const answers = execFileSync('sh', ['-euc', onThisStore(commands)], { encoding: 'utf8' });
    expect(answers).toBe(codeOf(MANUAL, 'Quick start', 'text'));
  });

  test('the program of the manual runs in Node', () => {
    const program = onThisStore(codeOf(MANUAL, 'Quick start', 'js'));
    const words = ['--input-type=module', '--eval', program];
    const printed = execFileSync(process.execPath, words, { encoding: 'utf8' });
    expect(printed).toBe("{ key: { text: 'hello' } }\n");
  });

  test('the watch program of the manual runs in Node', async () => {
    const program = onThisStore(codeOf(MANUAL, 'Watch', 'js'));
    await using watcher = new Program(
      [process.execPath, '--input-type=module', '--eval', program],
      { cwd: root, stdio: ['ignore', 'pipe', 'ignore'] },
    );
    await eventually('a change is printed', async () => {
      await fetch(`${store.rest}/api/v1/keys/users/3`, { method: 'PUT', body: 'Grace' });
      return watcher.output.startsWith('PUT users/3 Grace\n');
    });
  });

  test('the page for browsers is served, and metrics count the requests', async () => {
    const page = await fetch(`${store.rest}/graphql`, { headers: { accept: 'text/html' } });
    expect(await page.text()).toContain('<title>KVStore GraphQL</title>');
    const metrics = await (await fetch(store.metrics)).text();
    expect(metrics).toMatch(
      /kvstore_request_duration_seconds_count\{protocol="graphql",op="put",code="OK"\} 2\n/,
    );
  });

  test('the subscription and the query of the README see its mutation', async () => {
    const query = codeOf('README.md', 'Watch a change', 'graphql');
    const url = `${store.rest}/graphql`;
    const client = createClient({ url: url.replace('http', 'ws') });
    const watch = client.iterate({ query, operationName: 'Watch' });
    try {
      expect((await watch.next()).value).toEqual({ data: { watch: { events: [] } } });
      expect(await ask(query, 'Write')).toEqual({ data: { put: { version: 1 } } });
      expect(await ask(query, 'Read')).toEqual({
        data: { key: { json: { role: 'admin' }, version: 1 } },
      });
      const events = [{ type: 'PUT', key: 'users/grace', json: { role: 'admin' } }];
      expect((await watch.next()).value).toEqual({ data: { watch: { events } } });
    } finally {
      await watch.return?.();
      await client.dispose();
    }
  });

  test('the JSON examples of the manual answer what it says', async () => {
    const query = codeOf(MANUAL, 'JSON values', 'graphql');
    const answers: string[] = [];
    for (const operationName of ['Write', 'Read', 'Count']) {
      answers.push(JSON.stringify(await ask(query, operationName)));
    }
    expect(answers).toEqual(codeOf(MANUAL, 'JSON values', 'text').trim().split('\n'));
  });

  test('the listing of the manual has the key that its JSON examples wrote', async () => {
    expect(await ask(codeOf(MANUAL, 'List keys', 'graphql'))).toMatchObject({
      data: { keys: { nodes: [{ key: 'settings/ada' }], pageInfo: { hasNextPage: false } } },
    });
  });

  test('schema.graphql is the schema that is served, and each scalar has a type for codegen', async () => {
    const { data } = (await ask(getIntrospectionQuery())) as { data: IntrospectionQuery };
    const packed = buildSchema(readFileSync(join(root, 'schema.graphql'), 'utf8'));
    const [served, written] = [buildClientSchema(data), packed].map((schema) =>
      printSchema(lexicographicSortSchema(schema)),
    );
    expect(written).toBe(served);
    expect(Object.keys(codegenScalars)).toEqual(written?.match(/(?<=^scalar )\w+/gm));
  });

  test('the program for Apollo Client prints what the manual says', () => {
    const heading = 'Apollo Client and urql';
    const words = ['--input-type=module', '--eval', onThisStore(codeOf(REFERENCE, heading, 'js'))];
    const printed = execFileSync(process.execPath, words, { cwd: root, encoding: 'utf8' });
    expect(printed).toBe(codeOf(REFERENCE, heading, 'text'));
  });
}
