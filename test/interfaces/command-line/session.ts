/** One node for all tests of the command line, and the ways to run `kvstore` against it. */
import { spawn, type SpawnOptions, spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { KvClient } from '@kvstore/client';
import { eventually } from '@kvstore/testing';
import { CLI_MAIN } from '../../support/command-line.ts';
import { Member, root } from '../../support/member.ts';
import { directoryForAllTests } from '../../support/test-directory.ts';

export type Session = ReturnType<typeof sessionForTests>;

export const linuxTest = process.platform === 'linux' ? test : test.skip;
export const terminalTest =
  spawnSync('python3', ['-c', 'import pty']).status === 0 ? test : test.skip;

/** Call this at the top of a file. Each test begins with no keys, and the node keeps `port` when it restarts. */
export function sessionForTests(port: number) {
  const directory = directoryForAllTests();
  const rest = `http://127.0.0.1:${port}`;
  const kv = new KvClient(rest);
  let node: Member;

  const startNode = async (): Promise<void> => {
    node = await Member.start({ dataDir: directory.path, ports: { http: port } });
  };
  const killNode = (): Promise<void> => node.kill();
  beforeAll(startNode);
  afterEach(() => kv.deleteRange({ start: ' ' }));

  const file = (name: string): string => join(directory.path, name);
  const env = () => ({ PATH: process.env['PATH'], KVSTORE_ENDPOINTS: rest });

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
  function started(words: readonly string[], options?: Pick<SpawnOptions, 'detached'>) {
    return running(process.execPath, [CLI_MAIN, ...words], options);
  }

  /** A command of `sh` on a real terminal, where `kvstore` is `"$@"`. What is written to `child.stdin` is typed. */
  function onTerminal(script: string) {
    const terminal = join(root, 'test/support/terminal.py');
    return running('python3', [terminal, 'sh', '-c', script, 'sh', process.execPath, CLI_MAIN]);
  }

  function running(
    command: string,
    words: readonly string[],
    options?: Pick<SpawnOptions, 'detached'>,
  ) {
    const child = spawn(command, words, { ...options, cwd: directory.path, env: env() });
    const seen = { out: '', notices: '' };
    child.stdout.on('data', (chunk: Buffer) => (seen.out += chunk.toString()));
    child.stderr.on('data', (chunk: Buffer) => (seen.notices += chunk.toString()));
    const ended = once(child, 'close').then(([code]) => code as number | null);
    return { child, seen, ended };
  }

  return {
    rest,
    kv,
    file,
    env,
    kvstore,
    codeOf,
    started,
    onTerminal,
    running,
    startNode,
    killNode,
  };
}

export function until(isSo: () => boolean | Promise<boolean>): Promise<void> {
  return eventually(isSo.toString(), isSo);
}
