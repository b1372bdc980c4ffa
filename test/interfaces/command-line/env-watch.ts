/** `env --watch`: when it restarts its program, and when it does not. `following-programs.sampled.test.ts` has its outages. */
import { linuxTest, type Session, until } from './session.ts';

const IDLE = 'while :; do sleep 0.05 & wait $!; done';

export function testEnvWatch({ kv, kvstore, started }: Session): void {
  /** Starts a shell script, and waits for its first line. */
  async function follow(words: string, script: string) {
    const command = started(['env', ...words.split(' '), '--watch', '--', 'sh', '-c', script]);
    const { seen } = command;
    await until(() => seen.out !== '');
    return {
      ...command,
      printed: (text: string) => until(() => seen.out.includes(text)),
      reported: (text: string) => until(() => seen.notices.includes(text)),
    };
  }

  test('only a valid change of the variables restarts the program, and only once', async () => {
    await kv.atomic().set('base/a', 0).set('base/b', 1).set('shop/a', 1).commit();
    const script = `trap 'echo reload' HUP; trap 'exit 9' TERM; echo "$A $B"; ${IDLE}`;
    const { child, seen, ended, printed, reported } = await follow('base shop', script);
    child.kill('SIGHUP');
    await printed('reload');
    await kv.atomic().set('base/a', 'overridden').set('base/b', 1).commit();
    await kv.put('shop/bad', Uint8Array.of(0));
    await reported('shop/bad is binary');
    await kv.atomic().delete('shop/bad').set('shop/PATH', '/nowhere').commit();
    await reported('which the key shop/PATH has replaced');
    await kv
      .atomic()
      .delete('shop/PATH')
      .delete('shop/a')
      .delete('base/a')
      .delete('base/b')
      .commit();
    await reported('no keys below "base/" or "shop/"');
    await kv.atomic().set('shop/a', 2).commit();
    await printed('2 \n');
    child.kill();
    expect([await ended, seen.out]).toEqual([9, '1 1\nreload\n2 \n']);
    expect(seen.notices.match(/.*restarting.*/g)).toEqual([
      expect.stringContaining('A, B changed'),
    ]);
  });

  linuxTest('a restart kills a tree that ignores SIGTERM before the next start', async () => {
    await kv.put('app/a', 1);
    const first = `trap '' TERM; setsid sh -c 'echo $$ > pid; echo ready; ${IDLE}' & wait`;
    const second = 'grep -s State "/proc/$(cat pid)/status" | grep -v zombie; exit 7';
    const script = `if [ "$A" = 1 ]; then ${first}; else ${second}; fi`;
    const { seen, ended } = await follow('app --grace 100ms', script);
    await kv.put('app/a', 2);
    expect([await ended, seen.out]).toEqual([7, 'ready\n']);
  });

  test('a program that was asked to stop is not restarted', async () => {
    await kv.put('app/a', 1);
    const script = `trap 'echo draining' TERM; trap 'exit 3' USR1; echo "$A"; ${IDLE}`;
    const { child, seen, ended, printed, reported } = await follow('app', script);
    child.kill();
    await printed('draining');
    await kv.put('app/a', 2);
    await reported('is not restarted');
    child.kill('SIGUSR1');
    expect([await ended, seen.out]).toEqual([3, '1\ndraining\n']);
  });

  test('the command exits with a program that exits by itself, or cannot start', async () => {
    await kv.put('app/a', 1);
    expect(kvstore('env app --watch -- printenv A')).toMatchObject({ code: 0, out: '1\n' });
    expect(kvstore('env app --watch -- no-such-program').code).toBe(127);
  });
}
