/** `watch --batch`. `following-programs.sampled.test.ts` has its outages. */
import { writeFileSync } from 'node:fs';
import { type Session, until } from './session.ts';

export function testWatchBatch({ kv, kvstore, file, started }: Session): void {
  test('the object has every kind of value, and only the keys of the folder', async () => {
    const json = (text: string) =>
      [Buffer.from(text), { contentType: 'application/json' }] as const;
    await Promise.all([
      kv.put('app/db', 'a "text"\n'),
      kv.put('app/db/id', ...json('\ufeff{\n"n": 9007199254740993\n}\n')),
      kv.put('app/level', ...json('"info"')),
      kv.put('app/open', ...json('{')),
      kv.put('app/raw', Uint8Array.of(255)),
      kv.put('app2/secret', 'x'),
    ]);
    expect(kvstore('watch app --batch --count 1').out).toBe(
      String.raw`{"db":"a \"text\"\n","db/id":{"n": 9007199254740993},"level":"info","open":"{","raw":{"encoding":"base64","value":"/w=="}}` +
        '\n',
    );
    expect(kvstore('watch app --batch --count 1 -- false')).toMatchObject({
      code: 1,
      notices: expect.stringMatching(/false exited with 1 for revision \d+/),
    });
  });

  test('a run that fails is repeated without a new revision', async () => {
    await kv.put('app/a', 1);
    const failsOnce = 'cat; [ -e failed ] || { touch failed; exit 1; }';
    const words = 'watch app --batch --count 2 -- sh -c'.split(' ');
    expect(kvstore([...words, failsOnce])).toMatchObject({ code: 0, out: '{"a":1}\n{"a":1}\n' });
  });

  test('a program does not run for a prefix without keys', () => {
    expect(kvstore('watch typo/ --batch -- echo ran')).toMatchObject({ code: 3, out: '' });
  });

  test('each revision gets one run, also behind a busy program', async () => {
    const script = 'cat; until [ -e gate ]; do sleep 0.02; done';
    const watch = started([
      'watch',
      'app/',
      '--batch',
      '--allow-empty',
      '--count',
      '4',
      '--',
      'sh',
      '-c',
      script,
    ]);
    await until(() => watch.seen.out !== '');
    for (const n of [1, 2]) await kv.atomic().set('app/a', n).set('app/b', n).commit();
    await kv.delete('app/a');
    writeFileSync(file('gate'), '');
    expect(await watch.ended).toBe(0);
    expect(watch.seen.out).toBe('{}\n{"a":1,"b":1}\n{"a":2,"b":2}\n{"b":2}\n');
  });
}
