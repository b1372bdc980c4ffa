/** `env`, and the causes and signals that it handles as `lock` does. */
import { writeFileSync } from 'node:fs';
import { linuxTest, type Session, terminalTest, until } from './session.ts';

export function testEnv(session: Session): void {
  const { kv, kvstore, file, started, onTerminal } = session;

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

  test('a later prefix wins, and some prefix needs keys', async () => {
    await kv
      .atomic()
      .set('base/a-b', 'base')
      .set('base/c', 'base')
      .set('shop/a/b', 'shop')
      .commit();
    const run = (words: string) => kvstore(`env ${words} -- printenv A_B C`);
    expect(run('base shop')).toMatchObject({ code: 0, out: 'shop\nbase\n', notices: '' });
    expect(run('shop base overrides').out).toBe('base\nbase\n');
    expect(run('bsae shpo')).toMatchObject({
      code: 1,
      out: '',
      notices: expect.stringContaining('no keys below "bsae/" or "shpo/"'),
    });
  });

  test('lock and env name the cause', async () => {
    await Promise.all([kv.put('job', 'data'), kv.put('app/PATH', '/nowhere')]);
    const waiting = kvstore('lock job --wait 100ms -- true');
    expect(waiting.code).toBe(3);
    expect(waiting.notices).toMatch(
      /^kvstore: waiting, .*\nkvstore: job is an ordinary key, not a lock/,
    );
    const { code, notices } = kvstore('env app -- true');
    expect(code).toBe(127);
    expect(notices).toMatch(/PATH, which the key app\/PATH has replaced/);
  });

  test('a prefix that names a folder ends at the folder', async () => {
    const keys = ['web/own', 'web2/secret', 'web-old/secret', 'web.secret', 'dotted.own'];
    await Promise.all(keys.map((key) => kv.put(key, 'from-the-store')));
    const variables = (prefix: string) =>
      kvstore(['env', prefix, '--', 'sh', '-c', 'env | grep from-the-store$']);
    expect(variables('web').out).toBe('OWN=from-the-store\n');
    expect(variables('dotted.').out).toBe('OWN=from-the-store\n');
    expect(kvstore('env wbe/ -- echo started')).toMatchObject({
      code: 1,
      out: '',
      notices: expect.stringContaining('--allow-empty'),
    });
    expect(kvstore('env wbe/ --allow-empty -- echo started').out).toBe('started\n');
    expect(variables('dotted').notices).toMatch(/no keys in the folder dotted\/.*dotted\.own/);
  });

  linuxTest('variables that are too large are refused in one line', async () => {
    await kv.put('one/big', 'x'.repeat(200_000));
    expect(kvstore('env one/ -- true')).toMatchObject({
      code: 1,
      notices: expect.stringMatching(/^kvstore: one\/big has 200000 bytes, .*\n$/),
    });
    await Promise.all(
      Array.from({ length: 64 }, (_, i) => kv.put(`all/v${i}`, 'x'.repeat(120_000))),
    );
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

  linuxTest.each(['env app/ --watch', 'lock job'])(
    'the program of %s gets a SIGTERM to the whole group once',
    async (words) => {
      await kv.put('app/a', '');
      const count = `trap 'echo got TERM' TERM; trap 'echo got USR1' USR1; trap 'exit 9' USR2`;
      const script = `${count}; echo "ready"; while :; do sleep 0.05 & wait; done`;
      const { child, seen, ended } = started([...words.split(' '), '--', 'sh', '-c', script], {
        detached: true,
      });
      await until(() => seen.out !== '');
      process.kill(-(child.pid as number), 'SIGTERM');
      await until(() => seen.out.includes('got TERM'));
      // SIGUSR1 acts as a barrier: a duplicate SIGTERM would be forwarded before it.
      child.kill('SIGUSR1');
      await until(() => seen.out.includes('got USR1'));
      child.kill('SIGUSR2');
      expect([await ended, seen.out.match(/got TERM/g)]).toEqual([9, ['got TERM']]);
    },
  );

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
}
