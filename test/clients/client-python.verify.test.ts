/** The client for Python: its longer tests on a real node, and its type hints. */
import { execFile } from 'node:child_process';
import { readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { promisify } from 'node:util';
import { Member, root } from '../support/member.ts';
import { pythonWith } from '../support/peers/python.ts';
import { blocksOf } from '../support/quick-start.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const run = promisify(execFile);
const python = pythonWith('dataclasses', 'http.client') ?? '';
const withMypy = pythonWith('mypy') ?? '';
const sources = join(root, 'clients/python');
const directory = directoryForEachTest();

(python === '' ? test.skip : test)(
  'batches, listings, updates, leases and locks (python3)',
  async () => {
    const node = await Member.start({ dataDir: directory.path });
    const env = { ...process.env, PYTHONDONTWRITEBYTECODE: '1', KVSTORE_REST: node.rest };
    const { stderr } = await run(python, ['test_operations.py'], { cwd: sources, env });
    expect(stderr).toMatch(/\nOK\s*$/);
  },
);

(withMypy === '' ? test.skip : test)(
  'the package and the programs of the manual pass mypy --strict, and a wrong call does not (needs mypy)',
  async () => {
    const programs = ['docs/build/other-languages.md', 'docs/reference/go-python-rules.md']
      .flatMap((page) => blocksOf(readFileSync(join(root, page), 'utf8')))
      .filter(({ language }) => language === 'python')
      .map(({ code }, i) => [`manual${i}.py`, code] as const);
    const wrong = "import kvstore\nkvstore.KvClient('').put('a', 1, ttl='1h')\n";
    for (const [name, code] of [...programs, ['wrong.py', wrong]]) {
      writeFileSync(join(directory.path, name), code);
    }
    const options = { cwd: directory.path, env: { ...process.env, MYPYPATH: sources } };
    const { stdout } = await run(withMypy, ['-m', 'mypy', '--strict', '.'], options).catch(
      (failed: { readonly stdout: string }) => failed,
    );
    expect(stdout).toMatch(/^wrong.py:2: error: Argument "ttl".*\nFound 1 error /);
  },
);
