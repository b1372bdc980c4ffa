/** The client for Python: the programs of its manual, and its own tests, on a real node. */
import { execFile } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Member, root } from '../support/member.ts';
import { pythonWith } from '../support/peers/python.ts';
import { codeOf } from '../support/quick-start.ts';
import { directoryForAllTests } from '../support/test-directory.ts';

const run = promisify(execFile);
const python = pythonWith('dataclasses', 'http.client') ?? '';
const withPython = python === '' ? test.skip : test;
const sources = join(root, 'clients/python');
const directory = directoryForAllTests();
let node: Member;
let unrelated: Member;

beforeAll(async () => {
  const start = (name: string) =>
    Member.start({ dataDir: mkdtempSync(join(directory.path, name)) });
  [node, unrelated] = await Promise.all([start('node'), start('unrelated')]);
});

const environment = () => ({
  ...process.env,
  PYTHONPATH: sources,
  PYTHONDONTWRITEBYTECODE: '1',
  KVSTORE_REST: node.rest,
  KVSTORE_REST_UNRELATED: unrelated.rest,
});

withPython('the program of the manual', async () => {
  const code = codeOf('docs/build/other-languages.md', 'Python', 'python');
  const words = ['-c', code.replace('http://127.0.0.1:8080', node.rest)];
  const { stdout } = await run(python, words, { env: environment() });
  expect(stdout.trim().split('\n')).toEqual([
    'Ada True',
    'put user:123:profile',
    'delete user:123',
  ]);
});

withPython.each([
  ['Updates, history and listings in Python', 'docs/reference/go-python-rules.md'],
  ['Locks and leases in Python', 'docs/build/other-languages.md'],
])('the program of "%s" prints what the manual says', async (heading, page) => {
  const code = codeOf(page, heading, 'python');
  const words = ['-c', code.replace('http://127.0.0.1:8080', node.rest)];
  const { stdout } = await run(python, words, { env: environment() });
  expect(stdout).toBe(codeOf(page, heading, 'text'));
});

withPython('the tests of the module', async () => {
  const words = ['-m', 'unittest', 'test_kvstore', 'test_store', 'test_faults', 'test_watch'];
  const { stderr } = await run(python, words, { env: environment() });
  expect(stderr).toMatch(/\nOK\s*$/);
});
