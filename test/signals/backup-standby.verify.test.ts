/** Three nodes are configured with the same backup folder, but on two of them the path is on a local disk. */
import { execFileSync, spawnSync } from 'node:child_process';
import { randomBytes } from 'node:crypto';
import { mkdirSync, readdirSync } from 'node:fs';
import { join } from 'node:path';
import { needs, needsRootOnLinux } from '@kvstore/testing';
import { releasedPackage } from '../releases/fixtures.ts';
import { installedPackage, startInstalled } from '../support/installed-package.ts';
import { Member } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';
import { periodsOf, run, succeed, untilPrinted } from './backup-steps.ts';

const directory = directoryForEachTest();
const path = (...names: readonly string[]): string => join(directory.path, ...names);
const env = () => ({ KVSTORE_BACKUP_FOLDER: path('backups') });

async function joinWithoutMount(name: string, first: Member): Promise<Member> {
  needsRootOnLinux();
  needs(spawnSync('unshare', ['-m', 'true']).status === 0, 'a mount namespace');
  const own = path(`disk-of-${name}`);
  mkdirSync(own);
  const script = 'mount --bind "$0" "$KVSTORE_BACKUP_FOLDER" && exec "$@"';
  const { kvstore } = await installedPackage();
  const node = await startInstalled({
    dataDir: path(name),
    env: env(),
    program: ['unshare', '-m', 'sh', '-c', script, own, kvstore, 'start'],
    args: ['--join', first.rest],
  });
  await untilPrinted(node, 'member list', new RegExp(`${name} +voter`));
  return node;
}

test.each(['this version', 'the newest release'])(
  'a standby without the mount is reported, and does not replace the backups of %s',
  async (version) => {
    mkdirSync(path('backups'));
    const isReleased = version === 'the newest release';
    const options = { dataDir: path('node-1'), env: env() };
    const first = await (isReleased
      ? Member.start({ ...options, build: releasedPackage() })
      : startInstalled(options));
    await succeed(first, 'backup now');
    const second = await joinWithoutMount('node-2', first);
    const third = await joinWithoutMount('node-3', first);
    await untilPrinted(
      second,
      'status',
      /made by node-1; FAILING on node-2: .* does not contain .*FAILING on node-3/,
    );
    expect(await third.metricsPage()).toContain('kvstore_backup_archive_failing{role="standby"} 1');

    await first.stop();
    await succeed(second, 'put meanwhile 1');
    await untilPrinted(second, 'backup list', /FAILING: .* is not the destination/);
    expect(await run(second, 'backup verify')).toEqual({
      code: 1,
      output: expect.stringContaining('Mount the same file system'),
    });
    expect(await run(second, 'backup now')).toMatchObject({ code: 1 });

    // Either the first node comes back upgraded, or the third one gets the mount.
    if (isReleased) await startInstalled(options);
    else execFileSync('nsenter', ['-m', '-t', String(third.pid), 'umount', path('backups')]);
    await untilPrinted(second, 'backup list', /backups: restorable up to/);
    await succeed(second, 'backup verify');
    expect(await periodsOf(second)).toMatchObject([{ state: 'restorable' }]);
    for (const name of ['node-2', 'node-3'])
      expect(readdirSync(path(`disk-of-${name}`))).toEqual([]);
    expect(
      await succeed(second, `restore --data-dir ${path('new')} --backup-folder ${path('backups')}`),
    ).toContain(' 1 key');
  },
);

test('a standby with another backup key is reported', async () => {
  mkdirSync(path('backups'));
  const withNewKey = () => ({ ...env(), KVSTORE_BACKUP_KEY: randomBytes(32).toString('base64') });
  const first = await startInstalled({ dataDir: path('node-1'), env: withNewKey() });
  await succeed(first, 'backup now');
  const second = await startInstalled({
    dataDir: path('node-2'),
    env: withNewKey(),
    args: ['--join', first.rest],
  });
  await untilPrinted(second, 'status', /FAILING on node-2: .* is encrypted with the key/);
});
