/** `watch` and `index watch`, also with a program for each change. */
import { existsSync, readFileSync } from 'node:fs';
import { setTimeout as sleep } from 'node:timers/promises';
import { amount, longTest, some } from '@kvstore/testing';
import { type Session, until } from './session.ts';

export function testWatch(session: Session): void {
  const { kv, kvstore, file, started, startNode, killNode } = session;

  test('a program runs for each change, once and in order, also when it is slower', async () => {
    const script = 'echo "$KVSTORE_TYPE $KVSTORE_KEY $KVSTORE_VALUE $(cat)" >> changes';
    const watch = started(['watch', 'tests/', '--', 'sh', '-c', script]);
    // Write until the first change is seen, which shows that the watch is running.
    await until(async () => {
      await kv.put('tests/first', '');
      return existsSync(file('changes'));
    });
    const puts = amount(30, 200);
    const begin = performance.now();
    for (let i = 0; i < puts; i++) {
      await kv.put(`tests/${i % 3}`, `v${i}`);
      await sleep(Math.max(0, begin + i * 10 - performance.now()));
    }
    await kv.delete('tests/0');
    const changes = () =>
      readFileSync(file('changes'), 'utf8')
        .split('\n')
        .filter((line) => !line.includes('first'));
    await until(() => changes().length >= puts + 2);
    watch.child.kill();
    await watch.ended;
    const expected = Array.from({ length: puts }, (_, i) => `put tests/${i % 3} v${i} v${i}`);
    expect(changes()).toEqual([...expected, 'delete tests/0  ', '']);
  });

  test('a program gets a JSON string without its quotes, and other JSON as it is', async () => {
    await kv.put('typed/a', 'say "hi"', { contentType: 'application/json' });
    await kv.put('typed/b', ['x']);
    const program = ['sh', '-c', 'echo "$KVSTORE_VALUE|$(cat)"'];
    expect(kvstore(['watch', 'typed/', '--current', '--count', '2', '--', ...program]).out).toBe(
      'say "hi"|say "hi"\n["x"]|["x"]\n',
    );
  });

  test('--time reads the keys as they were, and starts a watch and the feed there', async () => {
    await kv.put('timed/a', 'old');
    const time = (await kv.get('timed/a'))?.updatedAt?.toISOString() ?? '';
    const run = (...words: string[]) => kvstore([...words, '--time', time]).out;
    // After this read, every write has a later time.
    expect(run('get', 'timed/a')).toBe('old');
    await kv.put('timed/b', 'new');
    expect(run('ls', 'timed/')).toBe('timed/a\n');
    expect(run('export', 'timed/', '--namespace', 'default')).not.toContain('timed/b');
    expect(run('watch', 'timed/', '--count', '1')).toContain('timed/b');
    expect(run('changes', '--prefix', 'timed/')).toContain('timed/b');
  });

  test.each(some([150, 50, 300], 1))(
    'a signal ends a watch just as its program exits (%d)',
    async (steps) => {
      await kv.put('signalled', '');
      const pause = `i=0; while [ $i -lt ${steps} ]; do i=$((i + 1)); done`;
      const script = `(${pause}; kill -TERM $PPID) & exit 0`;
      const { child, ended } = started([
        'watch',
        'signalled',
        '--current',
        '--',
        'sh',
        '-c',
        script,
      ]);
      await ended;
      expect([0, 143, 'SIGTERM']).toContain(child.signalCode ?? child.exitCode);
    },
  );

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
    await killNode();
    await startNode();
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
}
