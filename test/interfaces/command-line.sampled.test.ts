/** `kvstore` against a real node, as scripts and people use it. */
import { spawn, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { existsSync, mkdtempSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { gzipSync, zstdCompressSync } from 'node:zlib';
import { KvClient } from '@kvstore/client';
import { freePort, longTest } from '@kvstore/testing';
import { CLI_MAIN } from '../support/command-line.ts';
import { directoryForAllTests } from '../support/test-directory.ts';
import { largeValue, MIB } from '../support/workloads/large-value.ts';
import { NodeProcess, root } from '../support/node-process.ts';

const directory = directoryForAllTests();
let node: NodeProcess;
let kv: KvClient;

beforeAll(async () => {
  const env = { KVSTORE_HTTP_PORT: String(await freePort()) };
  node = await NodeProcess.start({ dataDir: directory.path, env });
  kv = new KvClient(node.rest);
});
afterEach(() => kv.deleteRange({ start: ' ' }));

const file = (name: string): string => join(directory.path, name);
const env = () => ({ PATH: process.env['PATH'], KVSTORE_ENDPOINTS: node.rest });

/** If `words` is a string, it is split at spaces. */
function kvstore(words: string | readonly string[], input: string | Uint8Array = '') {
  const line = typeof words === 'string' ? words.split(' ') : words;
  const { status, stdout, stderr } = spawnSync(process.execPath, [CLI_MAIN, ...line], {
    cwd: directory.path,
    env: env(),
    input,
    maxBuffer: 1e9,
  });
  return { code: status, out: stdout.toString(), bytes: stdout, notices: stderr.toString() };
}

/** Returns the code of the error that the command prints as JSON. */
function codeOf(words: string, input?: string | Uint8Array): string {
  return (JSON.parse(kvstore(`${words} -o json`, input).notices) as { code: string }).code;
}

/** Starts a command that keeps running in the background. */
function started(words: readonly string[]) {
  return running(process.execPath, [CLI_MAIN, ...words]);
}

/** A command of `sh` on a real terminal, where `kvstore` is `"$@"`. What is written to `child.stdin` is typed. */
function onTerminal(script: string) {
  const terminal = join(root, 'test/support/terminal.py');
  return running('python3', [terminal, 'sh', '-c', script, 'sh', process.execPath, CLI_MAIN]);
}

function running(command: string, words: readonly string[]) {
  const child = spawn(command, words, {
    cwd: directory.path,
    env: env(),
  });
  const seen = { out: '', notices: '' };
  child.stdout.on('data', (chunk: Buffer) => (seen.out += chunk.toString()));
  child.stderr.on('data', (chunk: Buffer) => (seen.notices += chunk.toString()));
  const ended = once(child, 'close').then(([code]) => code as number | null);
  return { child, seen, ended };
}

async function until(isSo: () => boolean | Promise<boolean>): Promise<void> {
  while (!(await isSo())) await sleep(20);
}

test('a listing has every key, and one request says that there are more', async () => {
  await Promise.all(Array.from({ length: 2_500 }, (_, i) => kv.put(`k${i}`, '')));
  expect(kvstore('ls k').out.trim().split('\n')).toHaveLength(2_500);
  const page = await fetch(`${node.rest}/api/v1/keys?prefix=k&limit=1000&keys_only=true`);
  const { entries, next_cursor: next } = (await page.json()) as Record<string, unknown[]>;
  expect(entries).toHaveLength(1_000);
  expect(next).toBeDefined();
});

test('bytes come back as they were, from a file and from standard input', () => {
  const bytes = Buffer.from(Array.from({ length: 70_000 }, (_, i) => (i * 7) % 256));
  writeFileSync(file('value'), bytes);
  expect(kvstore('put a @value b -', bytes).code).toBe(0);
  expect(kvstore('get a').bytes).toEqual(bytes);
  expect(kvstore('get b').bytes).toEqual(bytes);
  kvstore(['put', 'text', 'é = @'], '');
  expect(kvstore('get text').out).toBe('é = @');
});

test('ls --folders lists in byte order, which differs from the order of UTF-16', async () => {
  await Promise.all([kv.put('f/😀', ''), kv.put('f/ｚ/a', '')]);
  expect(kvstore('ls f/ --folders').out).toBe('f/ｚ/\nf/😀\n');
});

longTest()('values of 16 MiB, from files and pipes, in listings and in exports', async () => {
  const value = largeValue(16 * MIB);
  writeFileSync(file('large'), value);
  expect(kvstore('put a @large b - --timeout 60s', value).code).toBe(0);
  for (const key of ['a', 'b']) expect(kvstore(`get ${key}`).bytes.equals(value)).toBe(true);
  expect(kvstore('get a b').out).toMatch(/^a +\(16777216 bytes\)$/m);
  expect(kvstore('ls -l').out).toMatch(/^a +\(16777216 bytes\) +1 /m);
  expect(kvstore('ls -o json').out).toMatch(/^\{"key":"a".*"omitted_bytes":16777216/m);
  expect(kvstore('history a').out).toMatch(/\(16777216 bytes\)/);
  expect(kvstore('watch a --key --current --count 1').out).toMatch(/\(16777216 bytes\)/);
  const program = kvstore('watch a --key --current --count 1 -- wc -c');
  expect(program.out.trim()).toBe('16777216');
  expect(kvstore('env a -- true')).toMatchObject({ code: 0 });
  expect(kvstore(['env', '', '--', 'true']).notices).toMatch(/a has 16777216 bytes/);

  writeFileSync(file('exported'), kvstore('export').bytes);
  await kv.deleteRange({ start: ' ' });
  expect(kvstore('import exported --timeout 60s')).toMatchObject({ code: 0, notices: '' });
  for (const key of ['a', 'b']) expect(kvstore(`get ${key}`).bytes.equals(value)).toBe(true);

  writeFileSync(file('larger'), Buffer.concat([value, Buffer.from('x')]));
  expect(kvstore('put c @larger')).toMatchObject({
    code: 2,
    notices: 'kvstore: the value is larger than 16777216 bytes\n',
  });
  expect(kvstore('get c').code).toBe(3);
});

test('an error as JSON has the code of its cause', () => {
  expect(codeOf('get none')).toBe('KEY_NOT_FOUND');
  expect(codeOf('put a -', Buffer.alloc(16 * MIB + 1))).toBe('VALUE_TOO_LARGE');
  expect(codeOf('import -', JSON.stringify({ ['k'.repeat(2_000)]: 'v' }))).toBe('KEY_TOO_LONG');
});

test('put --json writes JSON, and a put that changes the type of a key warns', async () => {
  await Promise.all([
    kv.put('flag', true),
    kv.put('name', 'a', { contentType: 'text/plain; charset=utf-8' }),
  ]);
  expect(kvstore('put flag false --json')).toMatchObject({ code: 0, notices: '' });
  expect((await kv.get('flag'))?.value).toBe(false);
  expect(kvstore('put flag false name b new c')).toMatchObject({
    code: 0,
    notices:
      'kvstore: warning: the type of flag changed from application/json to text/plain. To keep the old type, write the value again with --json\n',
  });
});

test('JSON is written, patched and hinted at, and a put without a value warns', async () => {
  expect(kvstore('put untyped false').notices).toMatch(/hint: untyped .* --json/);
  const put = (more: string) => kvstore(`txn {"operations":[{"type":"put","key":"doc"${more}}]}`);
  expect(put('')).toMatchObject({ code: 0, notices: expect.stringContaining('empties the key') });
  expect(put(',"json":{"id":9007199254740993}')).toMatchObject({ code: 0, notices: '' });
  expect(kvstore('patch doc {"a":1} --if-version 1').code).toBe(3);
  expect(kvstore('patch doc {"price":1.10} --if-version 2').code).toBe(0);
  expect(kvstore('get doc').out).toBe('{"id":9007199254740993,"price":1.10}');
  expect(kvstore('incr window --ttl 1h').out).toBe('1\n');
  expect((await kv.get('window'))?.expiresAt).toBeDefined();
});

test('several keys, conditions and exit codes', () => {
  expect(kvstore('put a 1 b 2 --tag x=y --ttl 1h').out).toMatch(/^KEY .*\na +1 +\d+\nb /);
  expect(kvstore('get a b none')).toMatchObject({
    code: 3,
    out: 'KEY  VALUE\na    1\nb    2\n',
    notices: 'kvstore: there is no key none\n',
  });
  const entry = JSON.parse(kvstore('get a -o json').out) as { readonly mod_revision: number };
  expect(entry).toMatchObject({ key: 'a', value: '1', tags: { x: 'y' } });
  expect(kvstore('put a 3 --if-absent').code).toBe(3);
  expect(kvstore(`put a 3 --if-revision ${entry.mod_revision}`).code).toBe(0);
  expect(kvstore(`put a 4 --if-revision ${entry.mod_revision}`).code).toBe(3);
  expect(kvstore('put a 4 --ttl soon').code).toBe(2);
  expect(kvstore('put a').code).toBe(2);
  expect(kvstore('incr n -5').out).toBe('-5\n');
  expect(kvstore('ls').out).toBe('a\nb\nn\n');
  expect(kvstore('del a none').out).toBe('KEY   EXISTED\na     true\nnone  false\n');
  expect(kvstore('del --prefix b n').code).toBe(0);
  expect(kvstore('ls --count').out).toBe('0\n');
});

test('every operation can be called, by its command and by its name', () => {
  expect(kvstore('member list').out).toMatch(/leader +node-1\n/);
  expect(kvstore('status -o json').out).toMatch(/^\{.*"revision":\d+.*\}\n$/);
  expect(kvstore(['call', 'Put', '{"key": "a", "value": "1"}']).out).toMatch(/"version":1/);
  expect(kvstore(['call', 'list', '{"prefix": "a"}']).out).toMatch(/"key":"a"/);
  const lease = /^lease +(\d+)/.exec(kvstore('lease grant 30s').out)?.[1];
  expect(kvstore(`lock acquire job ${lease}`).code).toBe(0);
  expect(kvstore('lock job --wait 0 -- true')).toMatchObject({ code: 3 });
  expect(kvstore(`lease revoke ${lease}`).out).toMatch(/^deleted +1\n/);
  expect(
    kvstore(['txn', '{"compare": [{"key": "a", "target": "exists", "number": 0}]}']).code,
  ).toBe(3);
});

test('import and txn read YAML', async () => {
  writeFileSync(file('keys.yaml'), 'name: Ada\nlimits:\n  rate: 1.50\n');
  writeFileSync(file('users.yml'), '- id: bob\n  age: 36\n');
  const transaction = `transaction:
  operations:
    - type: PUT
      key: "name"
      value: Ada L.
      conditions:
        - if_version_match: 1`;
  expect(kvstore('import keys.yaml')).toMatchObject({ code: 0 });
  expect(kvstore('import users.yml --key-column id')).toMatchObject({ code: 0 });
  expect(kvstore('txn -', transaction)).toMatchObject({ code: 0 });
  const texts = (await kv.getMany(['name', 'limits', 'bob'])).map((entry) => entry?.text());
  expect(texts).toEqual(['Ada L.', '{"rate":1.50}', '{"id":"bob","age":36}']);
  const unmet = 'transaction: {compare: [{key: name, target: exists, number: 0}]}';
  expect(kvstore('txn -', unmet).code).toBe(3);
});

test('without a server one line says where it looked, at once', async () => {
  const unusedAddress = `127.0.0.1:${await freePort()}`;
  const begin = performance.now();
  const { code, out, notices } = kvstore(`get a --endpoints ${unusedAddress}`);
  expect([code, out]).toEqual([4, '']);
  expect(notices).toMatch(/^kvstore: no server answers at .*kvstore start.*\n$/);
  expect(notices).toContain(`http://${unusedAddress} (ECONNREFUSED)`);
  expect(performance.now() - begin).toBeLessThan(9_000);
  expect(codeOf(`get a --endpoints ${unusedAddress}`)).toBe('UNAVAILABLE');
  expect(kvstore(`completion words -- get a --endpoints ${unusedAddress} b`)).toMatchObject({
    code: 0,
    out: '',
    notices: '',
  });
});

test('bash completes commands, options and keys', async () => {
  await Promise.all(['app/a b', 'app/db/url', 'app/x:y'].map((key) => kv.put(key, '')));
  const script = `
    kvstore() { "$NODE" "$PROGRAM" "$@"; }
    compopt() { :; }
    source <(kvstore completion bash)
    for last in "mem" "member a" "get --rev" "get app/" "get app/x:"; do
      COMP_WORDS=(kvstore $last) COMPREPLY=()
      COMP_CWORD=$((\${#COMP_WORDS[@]} - 1))
      _kvstore
      (IFS=,; echo "\${COMPREPLY[*]}")
    done`;
  const { stdout } = spawnSync('bash', ['--norc', '-c', script], {
    env: { ...env(), NODE: process.execPath, PROGRAM: CLI_MAIN },
  });
  expect(stdout.toString().split('\n')).toEqual([
    'member',
    'add',
    '--revision',
    'app/a\\ b,app/db/,app/x:y',
    'app/x:y',
    '',
  ]);
});

test('output that does not fit is an error of one line, also when a part of it fits', async () => {
  await kv.put('a', 'x'.repeat(5_000));
  const script = 'ulimit -f 1; exec "$@" export > cut.jsonl';
  const { seen, ended } = running('sh', ['-c', script, 'sh', process.execPath, CLI_MAIN]);
  expect(await ended).toBe(1);
  expect(seen.notices).toMatch(/^kvstore: cannot write to standard output: EFBIG.*\n$/);
});

test('a program does not inherit KV_SHELL, and a variable that is not UTF-8 is a warning', async () => {
  const script = `KV_SHELL= V=$(printf 'caf\\351') "$@" lock job -- sh -c 'echo \${KV_SHELL-unset}'`;
  const { seen, ended } = running('sh', ['-c', script, 'sh', process.execPath, CLI_MAIN]);
  expect([await ended, seen.out]).toEqual([0, 'unset\n']);
  expect(seen.notices.endsWith('not UTF-8 in V\n')).toBe(process.platform === 'linux');
});

test('a closed output pipe is not an error', async () => {
  await Promise.all(Array.from({ length: 3_000 }, (_, i) => kv.put(`key-${i}`, 'x'.repeat(200))));
  const pipe = `set -o pipefail; "$0" "$1" export | head -n 1`;
  const { status, stdout, stderr } = spawnSync(
    'bash',
    ['--norc', '-c', pipe, process.execPath, CLI_MAIN],
    {
      env: env(),
    },
  );
  expect([status, stderr.toString()]).toEqual([0, '']);
  expect(stdout.toString()).toMatch(/^\{"key":"key-0".*\}\n$/);
});

test.each(['--help', 'put --help', 'member --help', 'completion bash', 'configure --help'])(
  'kvstore %s ends quietly without a reader',
  async (line) => {
    const { child, seen, ended } = started(line.split(' '));
    child.stdout.destroy();
    expect(await ended).toBe(0);
    expect(seen.notices).toBe('');
  },
);

test('the help of a group shows its usage and its subcommands', () => {
  const { code, out } = kvstore('member --help');
  expect(code).toBe(0);
  expect(out).toMatch(/^Usage: kvstore member SUBCOMMAND.*kvstore member remove NODE/s);
});

test('a program runs for each change, once and in order, also when it is slower', async () => {
  const script = 'echo "$KVSTORE_TYPE $KVSTORE_KEY $KVSTORE_VALUE $(cat)" >> changes';
  const watch = started(['watch', 'tests/', '--', 'sh', '-c', script]);
  // Write until the first change is seen, which shows that the watch is running.
  await until(async () => {
    await kv.put('tests/first', '');
    return existsSync(file('changes'));
  });
  const begin = performance.now();
  for (let i = 0; i < 200; i++) {
    await kv.put(`tests/${i % 3}`, `v${i}`);
    await sleep(Math.max(0, begin + i * 10 - performance.now()));
  }
  await kv.delete('tests/0');
  const changes = () =>
    readFileSync(file('changes'), 'utf8')
      .split('\n')
      .filter((line) => !line.includes('first'));
  await until(() => changes().length >= 202);
  watch.child.kill();
  await watch.ended;
  const expected = Array.from({ length: 200 }, (_, i) => `put tests/${i % 3} v${i} v${i}`);
  expect(changes()).toEqual([...expected, 'delete tests/0  ', '']);
});

test.each([50, 150, 300])('a signal ends a watch just as its program exits (%d)', async (steps) => {
  await kv.put('signalled', '');
  const pause = `i=0; while [ $i -lt ${steps} ]; do i=$((i + 1)); done`;
  const script = `(${pause}; kill -TERM $PPID) & exit 0`;
  const { child, ended } = started(['watch', 'signalled', '--current', '--', 'sh', '-c', script]);
  await ended;
  expect([0, 143, 'SIGTERM']).toContain(child.signalCode ?? child.exitCode);
});

test('--latest leaves out what has changed again, and never the last change', async () => {
  const script = 'echo "$KVSTORE_VALUE" >> latest; sleep 0.3';
  const watch = started(['watch', 'tests/', '--latest', '--', 'sh', '-c', script]);
  await until(async () => {
    await kv.put('tests/a', 'first');
    return existsSync(file('latest'));
  });
  for (let i = 0; i <= 100; i++) await kv.put('tests/a', `v${i}`);
  const values = () => readFileSync(file('latest'), 'utf8').trim().split('\n');
  await until(() => values().at(-1) === 'v100');
  watch.child.kill();
  await watch.ended;
  expect(values().length).toBeLessThan(90);
});

test('keys are the variables of a program, with its signals and its exit code', async () => {
  await Promise.all([kv.put('app/db/url', 'postgres://x'), kv.put('app/level', 'debug')]);
  const run = (script: string) => kvstore(['env', 'app/', '--', 'sh', '-c', script]);
  expect(run('echo $DB_URL $LEVEL; exit 7')).toMatchObject({
    code: 7,
    out: 'postgres://x debug\n',
  });
  expect(run('kill -KILL $$').code).toBe(137);
  expect(kvstore('env app/ -- no-such-program').code).toBe(127);
  const script = 'trap "echo asked; exit 9" TERM; echo ready; while :; do sleep 0.05; done';
  const program = started(['env', 'app/', '--', 'sh', '-c', script]);
  await until(() => program.seen.out !== '');
  program.child.kill();
  expect([await program.ended, program.seen.out]).toEqual([9, 'ready\nasked\n']);
  await kv.put('app/db-url', '');
  expect(run('true')).toMatchObject({ code: 1, notices: expect.stringContaining('DB_URL') });
});

test('one program at a time has a lock', async () => {
  const script = 'mkdir here && sleep 0.2 && rmdir here && echo "$KVSTORE_LOCK"';
  const programs = [1, 2, 3].map(() => started(['lock', 'job', '--', 'sh', '-c', script]));
  expect(await Promise.all(programs.map(({ ended }) => ended))).toEqual([0, 0, 0]);
  expect(new Set(programs.map(({ seen }) => seen.out)).size).toBe(3);
  expect(await kv.get('job')).toBeUndefined();
});

/** Whether a process runs: one that has ended may not be reaped yet. */
function isRunning(pid: string): boolean {
  return /^[^Z]/.test(spawnSync('ps', ['-o', 'stat=', '-p', pid]).stdout.toString().trim());
}

const linuxTest = process.platform === 'linux' ? test : test.skip;
const terminalTest = spawnSync('python3', ['-c', 'import pty']).status === 0 ? test : test.skip;

/** Each of four descendants prints its id: a child, one in another session, an orphan, and one without variables that ignores SIGTERM. */
const TREE = `
  job='echo $$; exec sleep 300 >/dev/null 2>&1'
  setsid sh -c "$job" &
  (setsid sh -c "$job" &)
  env -i sh -c "trap '' TERM; $job" &
  sh -c "$job"; true`;

async function lockedTree() {
  const program = started(['lock', 'job', '--grace', '500ms', '--', 'sh', '-c', TREE]);
  const pids = (): readonly string[] => program.seen.out.match(/\d+(?=\n)/g) ?? [];
  await until(() => pids().length === 4);
  return { ...program, pids: pids() };
}

linuxTest.each([
  ['SIGTERM', 143],
  ['SIGUSR1', 138],
] as const)('after %s all descendants end before the lock is free', async (signal, code) => {
  const { child, ended, pids } = await lockedTree();
  child.kill(signal);
  await using next = await kv.lock('job');
  expect([next.name, pids.filter(isRunning)]).toEqual(['job', []]);
  expect(await ended).toBe(code);
});

linuxTest('when the key of a lock is deleted, all descendants end', async () => {
  const { ended, pids, seen } = await lockedTree();
  await kv.delete('job');
  expect([await ended, pids.filter(isRunning)]).toEqual([6, []]);
  expect(seen.notices).toMatch(/^kvstore: the lock job was lost: /m);
});

test("child processes keep running after a program's normal exit, and the lock is released", async () => {
  const { code, out } = kvstore([
    'lock',
    'job',
    '--ttl',
    '9s',
    '--',
    'sh',
    '-c',
    'sleep 300 >/dev/null 2>&1 & echo $!',
  ]);
  const isLeft = isRunning(out.trim());
  if (isLeft) process.kill(Number(out));
  expect([code, isLeft, await kv.get('job')]).toEqual([0, true, undefined]);
});

test('lock and env name the cause', async () => {
  await Promise.all([
    kv.put('job', 'data'),
    kv.put('app/path', '/nowhere'),
    kv.put('app2/secret', ''),
  ]);
  const waiting = kvstore('lock job --wait 100ms -- true');
  expect(waiting.code).toBe(3);
  expect(waiting.notices).toMatch(
    /^kvstore: waiting, .*\nkvstore: job is an ordinary key, not a lock/,
  );
  const { code, notices } = kvstore('env app -- true');
  expect(code).toBe(127);
  expect(notices).toMatch(
    /also matches app2\/secret.*\n.*PATH, which the key app\/path has replaced/,
  );
});

linuxTest('variables that are too large are refused in one line', async () => {
  await kv.put('one/big', 'x'.repeat(200_000));
  expect(kvstore('env one/ -- true')).toMatchObject({
    code: 1,
    notices: expect.stringMatching(/^kvstore: one\/big has 200000 bytes, .*\n$/),
  });
  await Promise.all(Array.from({ length: 64 }, (_, i) => kv.put(`all/v${i}`, 'x'.repeat(120_000))));
  expect(kvstore('env all/ -- true')).toMatchObject({
    code: 126,
    notices: 'kvstore: cannot start true: its arguments and variables together are too large\n',
  });
});

/** Prints the name of each signal that it gets. */
function writeSignalEcho(names: readonly string[]): void {
  const traps = names.map((name) => `trap 'echo got ${name}' ${name}`).join('\n');
  writeFileSync(
    file('signals.sh'),
    `${traps}\ntrap 'exit 9' TERM\necho "ready $PPID."\nwhile :; do sleep 0.05 & wait; done`,
  );
}

test('every signal that can be forwarded is forwarded', async () => {
  const names = 'USR1 USR2 HUP INT QUIT ALRM WINCH TSTP TTIN TTOU CONT URG ABRT'.split(' ');
  writeSignalEcho(names);
  await kv.put('app/a', '');
  const { child, seen, ended } = started(['env', 'app/', '--', 'sh', 'signals.sh']);
  await until(() => seen.out !== '');
  for (const name of names) {
    child.kill(`SIG${name}` as NodeJS.Signals);
    await until(() => seen.out.includes(`got ${name}\n`));
  }
  child.kill();
  expect([await ended, seen.notices]).toEqual([9, '']);
});

terminalTest.each(['sh', 'setsid sh'].slice(0, process.platform === 'linux' ? 2 : 1))(
  'on a terminal, %s gets Ctrl-C once, and SIGINT of another process too',
  async (shell) => {
    writeSignalEcho(['INT', 'WINCH']);
    const { child, seen, ended } = onTerminal(`exec "$@" lock job -- ${shell} signals.sh`);
    await until(() => /ready \d+[.]/.test(seen.out));
    const pid = Number(/ready (\d+)/.exec(seen.out)?.[1]);
    const count = (name: string) => seen.out.split(`got ${name}`).length - 1;
    const senders = [() => child.stdin.write('\x03'), () => process.kill(pid, 'SIGINT')];
    for (const [i, send] of [...senders, ...senders].entries()) {
      send();
      await until(() => count('INT') > i);
      // SIGWINCH acts as a barrier: a duplicate SIGINT would be forwarded before it.
      process.kill(pid, 'SIGWINCH');
      await until(() => count('WINCH') > i);
      expect(count('INT')).toBe(i + 1);
    }
    process.kill(pid, 'SIGTERM');
    expect(await ended).toBe(9);
  },
);

terminalTest('a program under a lock reads the terminal, also after Ctrl-Z and fg', async () => {
  const program = `sh -c 'echo ready; read line; echo "read $line"'`;
  const { child, seen, ended } = onTerminal(
    `set -m; "$@" lock job -- ${program}; echo suspended; fg >/dev/null`,
  );
  await until(() => seen.out.includes('ready'));
  child.stdin.write('\x1a');
  await until(() => seen.out.includes('suspended'));
  child.stdin.write('this\n');
  expect(await ended).toBe(0);
  expect(seen.out).toContain('read this');
});

terminalTest('a terminal gets no control characters of keys or values', async () => {
  await Promise.all([kv.put('e/\x1b[2J\n\x9b', ''), kv.put('e/v', 'a\x1b]0;\x07\r\x7f\x9b\n\tb')]);
  const lines = ['ls', 'ls -l', 'get e/v', 'export', `get "$(printf 'no\\033[2J')"`];
  const { seen, ended } = onTerminal(lines.map((line) => `"$@" ${line}`).join('; '));
  expect(await ended).toBe(3);
  const screen = seen.out.replaceAll('\r\n', '\n');
  expect(screen.replaceAll(/[\n\t]/g, '')).not.toMatch(/\p{Cc}/u);
  expect(screen).toContain('e/\\u001b[2J\\n\\u009b\ne/v\n');
  expect(screen).toContain('a\\u001b]0;\\u0007\\r\\u007f\\u009b\n\tb\n');
  expect(screen).toContain('there is no key no\\u001b[2J');
});

test('a key with a line break is one key with -0, and a warning without', async () => {
  await kv.put('tmp/x\nprod', '');
  expect(kvstore('ls tmp/ -0')).toMatchObject({ out: 'tmp/x\nprod\0', notices: '' });
  expect(kvstore('ls tmp/')).toMatchObject({
    out: 'tmp/x\nprod\n',
    notices: expect.stringMatching(/^kvstore: the key "tmp\/x\\nprod" contains a line break.* -0 /),
  });
});

test.each([
  ['-n shop certificates ann', '-n is not an option of certificates'],
  ['member ad node-4', 'there is no command member ad'],
  ['member replace node-1', 'To replace a node, see kvstore docs recovery.'],
  ['completion bash zsh', 'unexpected argument "zsh"'],
])('%s is refused', (line, cause) => {
  expect(kvstore(line)).toMatchObject({
    code: 2,
    out: '',
    notices: expect.stringContaining(cause),
  });
});

linuxTest('a word that is not UTF-8 is refused', async () => {
  const script = `"$@" put a "$(printf 'caf\\351')"`;
  const { seen, ended } = running('sh', ['-c', script, 'sh', process.execPath, CLI_MAIN]);
  expect([await ended, await kv.get('a')]).toEqual([2, undefined]);
  expect(seen.notices).toContain('is not UTF-8');
});

test('keys go into a file and back with all their attributes', async () => {
  await kv.put('a/text', 'é\n');
  await kv.put('a/bytes', Uint8Array.of(0, 255), { tags: { b: 'c' } });
  await kv.put('a/json', { x: [1] }, { ttl: '1h' });
  await kv.put('a/packed', Uint8Array.of(1, 2), { contentEncoding: 'gzip' });
  const lease = await kv.lease('30s');
  await kv.put('a/leased', '', { lease: lease.id });
  const exported = kvstore('export a/');
  expect(exported.notices).toBe('kvstore: left out 1 keys with a lease\n');
  await lease.release();
  const before = await kv.getMany(['a/text', 'a/bytes', 'a/json', 'a/packed']);
  await kv.deleteRange('a/');
  expect(kvstore('import -', exported.out)).toMatchObject({
    code: 0,
    out: 'WRITTEN  EXISTED  LEASED\n4        0        0\n',
  });
  for (const entry of before) {
    const { value, encoding, content_type, content_encoding, tags } = entry!.toJSON();
    expect((await kv.get(entry!.key))?.toJSON()).toMatchObject({
      value,
      encoding,
      content_type,
      tags,
      ...(content_encoding && { content_encoding }),
    });
  }
  const left = (await kv.get('a/json'))!.expiresAt!.getTime() - Date.now();
  expect(left / 60_000).toBeCloseTo(60, 0);
  expect(kvstore('import - --if-absent -o json', exported.out).out).toBe(
    '{"written":0,"existed":4,"leased":0}\n',
  );
});

test('a file is checked before the first write, and a pipe stops at its bad line', async () => {
  const lines = ['a', 'b', 'k'.repeat(2_000), 'c'].map((key) => `{"key":"${key}","value":""}\n`);
  writeFileSync(file('bad'), lines.join(''));
  expect(kvstore('import bad')).toMatchObject({
    code: 2,
    notices: expect.stringMatching(/^kvstore: line 3: .* 1024. Stopped after 0 keys written\n$/),
  });
  expect(await kv.count()).toBe(0);
  expect(kvstore('import -', lines.join('')).notices).toMatch(/line 3: .* after 2 keys written\n$/);
  expect(await Array.fromAsync(kv.keys())).toEqual(['a', 'b']);
});

test('a .env file and an export of no keys are imported', async () => {
  writeFileSync(file('app.env'), 'export URL="a b" # comment\r\nPORT: 80\r\n');
  expect(kvstore('import app.env --prefix app/')).toMatchObject({ code: 0, notices: '' });
  const entries = await kv.getMany(['app/URL', 'app/PORT']);
  expect(entries.map((entry) => entry?.value)).toEqual(['a b', '80']);
  expect(kvstore('import - -o json', kvstore('export none/').out)).toMatchObject({
    code: 0,
    out: '{"written":0,"existed":0,"leased":0}\n',
    notices: 'kvstore: standard input has no keys\n',
  });
});

test('a transaction is read as an import is', async () => {
  const text = '{"operations": [{"type": "put", "key": "a", "value": "café"}]}';
  expect(kvstore('txn -', Buffer.from(text, 'latin1'))).toMatchObject({
    code: 2,
    notices: expect.stringContaining('line 1 is not UTF-8'),
  });
  expect(kvstore('txn -', Buffer.from(`\uFEFF${text}`, 'utf16le')).code).toBe(0);
  expect((await kv.get('a'))?.text()).toBe('café');
  expect(kvstore('txn - -n one', text.replace('{', '{"namespace": "two", ')).code).toBe(2);
});

longTest()('a compressed value is printed whatever its size, or refused in one line', async () => {
  const frame = zstdCompressSync(Buffer.alloc(16 * MIB));
  await kv.put('large', Buffer.concat(Array(5).fill(frame)), { contentEncoding: 'zstd' });
  expect(kvstore('get large').bytes.length).toBe(80 * MIB);
  await kv.put('cut', gzipSync('text').subarray(0, 12), { contentEncoding: 'gzip' });
  expect(kvstore('get cut')).toMatchObject({
    code: 1,
    notices: expect.stringMatching(/^kvstore: the value of cut is marked as gzip, .*\n$/),
  });
});

longTest()('an import that was killed is repeated', async () => {
  const lines = Array.from({ length: 20_000 }, (_, i) => `{"key":"k${i}","value":"${i}"}\n`);
  writeFileSync(file('many'), lines.join(''));
  const first = started(['import', 'many']);
  await until(async () => (await kv.count()) > 0);
  first.child.kill('SIGKILL');
  await first.ended;
  expect(await kv.count()).toBeLessThan(20_000);
  expect(kvstore('import many').out).toContain('\n20000 ');
  expect(await kv.count()).toBe(20_000);
});

test('index watch prints the keys that enter and leave a query', async () => {
  await kv.addIndex('age', { prefix: 'aged/', fields: ['number:/age'] });
  const { revision } = await kv.put('aged/ann', { age: 17 });
  for (const age of [18, 65]) await kv.put('aged/ann', { age });
  const { out } = kvstore(
    `index watch age --from 18 --to 65 --from-revision ${revision - 1} --count 2 -o json`,
  );
  await kv.call('IndexRemove', { name: 'age' });
  expect(
    out
      .trim()
      .split('\n')
      .map((line): unknown => JSON.parse(line)),
  ).toMatchObject([
    { type: 'put', revision: revision + 1 },
    { type: 'delete', key: 'aged/ann', left: true },
  ]);
});

test('both watches follow the last keys with --reverse and --limit', async () => {
  await kv.addIndex('created', { prefix: 'last/', fields: ['create_revision'] });
  await kv.put('last/a', 1);
  const { revision } = await kv.put('last/b', 2);
  await kv.delete('last/b');
  const outputs = [`watch last/ --from`, `index watch created --from-revision`].map(
    (command) => kvstore(`${command} ${revision} --reverse --limit 1 --count 2`).out,
  );
  await kv.call('IndexRemove', { name: 'created' });
  for (const out of outputs) expect(out).toMatch(/delete\s+last\/b[^]*put\s+last\/a/);
});

longTest()('a watch goes on when the store was killed', async () => {
  const watch = started(['watch', 'w/', '-o', 'json']);
  await until(async () => {
    await kv.put('w/first', '');
    return watch.seen.out !== '';
  });
  await kv.put('w/a', 'before');
  const { port } = new URL(node.rest);
  await node.kill();
  node = await NodeProcess.start({
    dataDir: directory.path,
    env: { KVSTORE_HTTP_PORT: port },
  });
  await kv.put('w/a', 'after');
  await until(() => watch.seen.out.includes('after'));
  watch.child.kill();
  await watch.ended;
  const told = watch.seen.out.split('\n').filter((line) => line.includes('"w/a"'));
  expect(told.map((line) => (JSON.parse(line) as { readonly value: string }).value)).toEqual([
    'before',
    'after',
  ]);
});

test('a command sends nothing to endpoints of unrelated stores, whichever is first', async () => {
  const other = await NodeProcess.start({ dataDir: mkdtempSync(file('unrelated')) });
  const [wrongFirst, wrongLast] = [`${other.rest},${node.rest}`, `${node.rest},${other.rest}`];
  expect(codeOf(`put k v --endpoints ${wrongFirst}`)).toBe('WRONG_STORE');
  expect(codeOf(`top --endpoints ${wrongLast}`)).toBe('WRONG_STORE');
  expect([await kv.get('k'), await new KvClient(other.rest).get('k')]).toEqual([
    undefined,
    undefined,
  ]);
  await other.kill();
  expect(kvstore(`put k v --endpoints ${wrongFirst}`).code).toBe(0);
});

longTest()('a program that may have lost its lock is ended', async () => {
  const script = 'trap "" TERM; echo ready; while :; do sleep 0.05; done';
  const options = ['--ttl', '2s', '--grace', '300ms'];
  const program = started(['lock', 'job', ...options, '--', 'sh', '-c', script]);
  await until(() => program.seen.out !== '');
  await node.kill();
  expect(await program.ended).toBe(6);
  expect(program.seen.notices).toMatch(/^kvstore: the lock job was lost: /);
  node = await NodeProcess.start({ dataDir: directory.path });
  kv = new KvClient(node.rest);
});
