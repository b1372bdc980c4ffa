/** `lock`, and the processes that run under it. */
import { spawnSync } from 'node:child_process';
import { longTest } from '@kvstore/testing';
import { CLI_MAIN } from '../../support/command-line.ts';
import { linuxTest, type Session, terminalTest, until } from './session.ts';

/** Each of four descendants prints its id: a child, one in another session, an orphan, and one without variables that ignores SIGTERM. */
const TREE = `
  job='echo $$; exec sleep 300 >/dev/null 2>&1'
  setsid sh -c "$job" &
  (setsid sh -c "$job" &)
  env -i sh -c "trap '' TERM; $job" &
  sh -c "$job"; true`;

export function testLock(session: Session): void {
  const { kv, kvstore, started, onTerminal, running, startNode, killNode } = session;

  test('a program does not inherit KV_SHELL, and a variable that is not UTF-8 is a warning', async () => {
    const script = `KV_SHELL= V=$(printf 'caf\\351') "$@" lock job -- sh -c 'echo \${KV_SHELL-unset}'`;
    const { seen, ended } = running('sh', ['-c', script, 'sh', process.execPath, CLI_MAIN]);
    expect([await ended, seen.out]).toEqual([0, 'unset\n']);
    expect(seen.notices.endsWith('not UTF-8 in V\n')).toBe(process.platform === 'linux');
  });

  test('one program at a time has a lock', async () => {
    const script = 'mkdir here && sleep 0.2 && rmdir here && echo "$KVSTORE_LOCK"';
    const programs = [1, 2, 3].map(() => started(['lock', 'job', '--', 'sh', '-c', script]));
    expect(await Promise.all(programs.map(({ ended }) => ended))).toEqual([0, 0, 0]);
    expect(new Set(programs.map(({ seen }) => seen.out)).size).toBe(3);
    expect(await kv.get('job')).toBeUndefined();
  });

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

  longTest()('a program that may have lost its lock is ended', async () => {
    const script = 'trap "" TERM; echo ready; while :; do sleep 0.05; done';
    const options = ['--ttl', '2s', '--grace', '300ms'];
    const program = started(['lock', 'job', ...options, '--', 'sh', '-c', script]);
    await until(() => program.seen.out !== '');
    await killNode();
    expect(await program.ended).toBe(6);
    expect(program.seen.notices).toMatch(/^kvstore: the lock job was lost: /);
    await startNode();
  });
}

/** Whether a process runs: one that has ended may not be reaped yet. */
function isRunning(pid: string): boolean {
  return /^[^Z]/.test(spawnSync('ps', ['-o', 'stat=', '-p', pid]).stdout.toString().trim());
}
