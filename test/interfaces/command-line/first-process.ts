/** `kvstore` as process 1, as in a container without an init process. */
import { spawnSync } from 'node:child_process';
import { readFileSync } from 'node:fs';
import { once } from 'node:events';
import { createServer } from 'node:net';
import { listenLocally, longTest, needs } from '@kvstore/testing';
import { CLI_MAIN } from '../../support/command-line.ts';
import { type Session, until } from './session.ts';

const UNSHARE = ['--map-root-user', '--pid', '--fork', '--mount-proc', '--kill-child'];
/** Leaves orphans that exit, and waits until they are gone. A zombie stays in /proc. */
const ORPHANS = `
  for orphan in $(for n in 1 2 3; do sleep 0.1 >/dev/null & echo $!; done); do
    while [ -e /proc/$orphan ]; do sleep 0.05; done
  done
  exit 7`;

export function testFirstProcess({ kv, running }: Session): void {
  function asFirstProcess(words: readonly string[]) {
    needs(spawnSync('unshare', [...UNSHARE, 'true']).status === 0, 'PID namespaces');
    const { child, seen, ended } = running('unshare', [
      ...UNSHARE,
      process.execPath,
      CLI_MAIN,
      ...words,
    ]);
    const signal = (name: NodeJS.Signals): void => {
      const children = readFileSync(`/proc/${child.pid}/task/${child.pid}/children`, 'utf8');
      process.kill(Number.parseInt(children, 10), name);
    };
    return { seen, ended, signal };
  }

  test('orphans are reaped, and the exit code is that of the program', async () => {
    const { seen, ended } = asFirstProcess(['lock', 'job', '--', 'sh', '-c', ORPHANS]);
    expect([await ended, seen.notices]).toEqual([7, '']);
  });

  longTest()('a signal is forwarded to the program', async () => {
    await kv.put('app/a', '1');
    const script = 'trap "exit 9" TERM; echo ready; sleep 300 & wait';
    const { seen, ended, signal } = asFirstProcess(['env', 'app', '--', 'sh', '-c', script]);
    await until(() => seen.out === 'ready\n');
    signal('SIGTERM');
    expect(await ended).toBe(9);
  });

  const waitsForStore = async (words: string, name: NodeJS.Signals): Promise<number | null> => {
    await using silent = createServer((socket) => socket.resume());
    const url = `http://127.0.0.1:${await listenLocally(silent)}`;
    const options = ['--endpoints', url, '--timeout', '50s'];
    const { ended, signal } = asFirstProcess([...options, ...words.split(' ')]);
    await once(silent, 'connection');
    signal(name);
    return await ended;
  };

  test('SIGTERM ends a command that waits for the store', async () => {
    expect(await waitsForStore('env app -- true', 'SIGTERM')).toBe(143);
  });

  longTest()('so do other signals, in other commands', async () => {
    expect(await waitsForStore('env app --watch -- true', 'SIGHUP')).toBe(129);
    expect(await waitsForStore('lock job -- true', 'SIGINT')).toBe(130);
    expect(await waitsForStore('watch app/', 'SIGTERM')).toBe(143);
  });
}
