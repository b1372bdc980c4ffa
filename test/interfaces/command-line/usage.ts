/** What all commands share: names, help, completion, endpoints and errors. */
import { spawnSync } from 'node:child_process';
import { mkdtempSync } from 'node:fs';
import { KvClient } from '@kvstore/client';
import { eventually, freePort } from '@kvstore/testing';
import { CLI_MAIN } from '../../support/command-line.ts';
import { MIB } from '../../support/workloads/large-value.ts';
import { Member } from '../../support/member.ts';
import { linuxTest, type Session } from './session.ts';

export function testUsage(session: Session): void {
  const { rest, kv, kvstore, file, env, codeOf, running } = session;

  test('an error as JSON has the code of its cause', () => {
    expect(codeOf('get none')).toBe('KEY_NOT_FOUND');
    expect(codeOf('put a -', Buffer.alloc(16 * MIB + 1))).toBe('VALUE_TOO_LARGE');
    expect(codeOf('import -', JSON.stringify({ ['k'.repeat(2_000)]: 'v' }))).toBe('KEY_TOO_LONG');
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
    let lines: readonly string[] = [];
    // The completion of keys gives up after half a second, which a busy machine may need.
    await eventually('keys are offered', () => {
      const { stdout } = spawnSync('bash', ['--norc', '-c', script], {
        env: { ...env(), NODE: process.execPath, PROGRAM: CLI_MAIN },
      });
      lines = stdout.toString().split('\n');
      return lines[3] !== '' && lines[4] !== '';
    });
    expect(lines).toEqual([
      'member',
      'add',
      '--revision',
      'app/a\\ b,app/db/,app/x:y',
      'app/x:y',
      '',
    ]);
  });

  test('the help of a group shows its usage and its subcommands', () => {
    const { code, out } = kvstore('member --help');
    expect(code).toBe(0);
    expect(out).toMatch(/^Usage: kvstore member SUBCOMMAND.*kvstore member remove NODE/s);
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

  test('a command sends nothing to endpoints of unrelated stores, whichever is first', async () => {
    const other = await Member.start({ dataDir: mkdtempSync(file('unrelated')) });
    const [wrongFirst, wrongLast] = [`${other.rest},${rest}`, `${rest},${other.rest}`];
    expect(codeOf(`put k v --endpoints ${wrongFirst}`)).toBe('WRONG_STORE');
    expect(codeOf(`top --endpoints ${wrongLast}`)).toBe('WRONG_STORE');
    expect([await kv.get('k'), await new KvClient(other.rest).get('k')]).toEqual([
      undefined,
      undefined,
    ]);
    await other.kill();
    expect(kvstore(`put k v --endpoints ${wrongFirst}`).code).toBe(0);
  });
}
