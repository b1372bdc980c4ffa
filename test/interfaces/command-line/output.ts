/** The output of commands on pipes, full files and terminals. */
import { spawnSync } from 'node:child_process';
import { some } from '@kvstore/testing';
import { CLI_MAIN } from '../../support/command-line.ts';
import { type Session, terminalTest } from './session.ts';

export function testOutput(session: Session): void {
  const { kv, env, started, onTerminal, running } = session;

  test('output that does not fit is an error of one line, also when a part of it fits', async () => {
    await kv.put('a', 'x'.repeat(5_000));
    const script = 'ulimit -f 1; exec "$@" export > cut.jsonl';
    const { seen, ended } = running('sh', ['-c', script, 'sh', process.execPath, CLI_MAIN]);
    expect(await ended).toBe(1);
    expect(seen.notices).toMatch(/^kvstore: cannot write to standard output: EFBIG.*\n$/);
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

  const TEXTS = ['--help', 'put --help', 'member --help', 'completion bash', 'configure --help'];

  test.each(some(TEXTS, 2))('kvstore %s ends quietly without a reader', async (line) => {
    const { child, seen, ended } = started(line.split(' '));
    child.stdout.destroy();
    expect(await ended).toBe(0);
    expect(seen.notices).toBe('');
  });

  terminalTest('a terminal gets no control characters of keys or values', async () => {
    await Promise.all([
      kv.put('e/\x1b[2J\n\x9b', ''),
      kv.put('e/v', 'a\x1b]0;\x07\r\x7f\x9b\n\tb'),
    ]);
    const lines = ['ls', 'ls -l', 'get e/v', 'export', `get "$(printf 'no\\033[2J')"`];
    const { seen, ended } = onTerminal(lines.map((line) => `"$@" ${line}`).join('; '));
    expect(await ended).toBe(3);
    const screen = seen.out.replaceAll('\r\n', '\n');
    expect(screen.replaceAll(/[\n\t]/g, '')).not.toMatch(/\p{Cc}/u);
    expect(screen).toContain('e/\\u001b[2J\\n\\u009b\ne/v\n');
    expect(screen).toContain('a\\u001b]0;\\u0007\\r\\u007f\\u009b\n\tb\n');
    expect(screen).toContain('there is no key no\\u001b[2J');
  });
}
