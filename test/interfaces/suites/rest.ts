/** Tests REST with the examples of its manual. */
import { execFileSync } from 'node:child_process';
import { eventually } from '@kvstore/testing';
import { Program } from '../../support/program.ts';
import { codeOf } from '../../support/quick-start.ts';
import type { Store } from '../../support/store.ts';

const MANUAL = 'docs/build/rest.md';
const REFERENCE = 'docs/reference/rest.md';

export function testRest(store: Store): void {
  /** Replaces the default gateway address in the manual's code with this store's. */
  function onThisStore(code: string): string {
    const address = '127.0.0.1:8080';
    expect(code).toContain(address);
    return code.replaceAll(address, new URL(store.rest).host);
  }

  /** Runs the block as if a user had pasted it into a shell. */
  function run(heading: string, page = MANUAL): string {
    const commands = onThisStore(codeOf(page, heading, 'sh'));
    return execFileSync('sh', ['-euc', commands], { encoding: 'utf8' });
  }

  test('the quick start of the manual does what it says', async () => {
    const empty = await fetch(`${store.rest}/api/v1/keys?count_only=true`);
    const before = Number(empty.headers.get('kv-revision'));
    const times = /"\d{4}-\d\d-\d\dT\d\d:\d\d:\d\d\.\d{3}Z"/g;
    // The manual has the answers of a store in which nothing was ever written.
    const answers = run('Quick start')
      .replaceAll(times, '"…"')
      .replaceAll(/(?<=revision":)\d+/g, (at) => String(Number(at) - before));
    expect(answers).toBe(codeOf(MANUAL, 'Quick start', 'text'));
  });

  test("the manual's transaction with compares does what it says", () => {
    expect(JSON.parse(run('Change several keys at once'))).toMatchObject({ succeeded: false });
  });

  test("the manual's program loses no change", () => {
    const program = onThisStore(codeOf(MANUAL, 'Read, modify, write', 'js'));
    const words = ['--input-type=module', '--eval', program];
    expect(execFileSync(process.execPath, words, { encoding: 'utf8' })).toBe('{ items: 3 }\n');
  });

  test("the manual's listing comes page by page", async () => {
    for (const name of ['a', 'b', 'c']) {
      await fetch(`${store.rest}/api/v1/keys/users/${name}`, { method: 'PUT', body: name });
    }
    const program = onThisStore(codeOf(MANUAL, 'List keys', 'js'));
    const words = ['--input-type=module', '--eval', program];
    const printed = execFileSync(process.execPath, words, { encoding: 'utf8' });
    expect(printed).toMatch(/users\/a a\nusers\/b b\nusers\/c c\n$/);
  });

  test("the manual's wait ends with the change", () => {
    expect(run('Wait for a change', REFERENCE)).toBe('on\n');
  });

  test.each([
    ['EventSource', MANUAL, 'Watch for changes', 'light/hall'],
    ['WebSocket', REFERENCE, 'By WebSocket', 'users/3'],
  ])("the manual's %s reports changes", async (_what, page, heading, key) => {
    // Uses Node's own EventSource, which needs a flag, instead of the package that users install.
    const program = onThisStore(codeOf(page, heading, 'js')).replace(/^import .*/, '');
    const words = ['--experimental-eventsource', '--input-type=module', '--eval', program];
    await using watcher = new Program([process.execPath, ...words], {
      stdio: ['ignore', 'pipe', 'ignore'],
    });
    await eventually('a change is printed', async () => {
      await fetch(`${store.rest}/api/v1/keys/${key}`, { method: 'PUT', body: 'Grace' });
      return (
        watcher.output.startsWith('all keys follow\n') &&
        watcher.output.includes(`put ${key} Grace\n`)
      );
    });
  });

  test("the manual's watch shows what has been written", () => {
    const [opened, changed] = run('Watching', REFERENCE).split('\n\n');
    expect(opened).toMatch(
      /^retry: 1000\nid: \d+\nevent: open\ndata: {"revision":\d+,"store":"[\da-f]{13}"}$/,
    );
    expect(changed).toMatch(/^id: \d+\nevent: change\ndata: .*"key":"light\/hall","value":"on"/);
  });

  test("the README's example requests work", () => {
    const [written, ...answers] = run('Try it', 'README.md').trim().split('\n');
    expect(JSON.parse(String(written))).toMatchObject({ key: 'greeting', version: 1 });
    const [changed, listing, transaction] = answers
      .slice(-3)
      .map((line): unknown => JSON.parse(line));
    expect(changed).toMatchObject({ version: 2 });
    expect(listing).toMatchObject({ entries: [{ key: 'greeting', value: 'hello again' }] });
    expect(transaction).toMatchObject({
      succeeded: true,
      results: [{ version: 1 }, { number: 1 }],
    });
  });

  test('the documentation comes with the bundle', async () => {
    const page = await (await fetch(`${store.rest}/docs`)).text();
    const [script] = /docs\/swagger-ui-bundle[^"]*/.exec(page) ?? [];
    for (const path of [script, 'openapi.json']) {
      expect([path, (await fetch(`${store.rest}/${path}`)).status]).toEqual([path, 200]);
    }
  });
}
