/** An import from a real etcd into the installed package is killed, and then finished. */
import { Side, stopSides } from '../etcd/migration/sides.ts';
import { ETCD, startProgram, testWith } from '../etcd/programs/programs.ts';
import { installedPackage, runInstalled, startInstalled } from '../support/installed-package.ts';
import type { Member } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';

const directory = temporaryDirectory();
let node: Member | undefined;

afterAll(async () => {
  await node?.kill();
  await stopSides();
  directory.remove();
});

testWith(ETCD)(
  'the status and /readyz?verbose report an import until it is finished (needs etcd)',
  async () => {
    const { kvstore } = await installedPackage();
    const etcd = await Side.etcd(directory.path);
    await etcd.put('greeting');
    node = await startInstalled({ dataDir: directory.path, args: ['--etcd-port', '0'] });
    const { rest } = node;
    const warnings = async (): Promise<readonly boolean[]> => {
      const status = await runInstalled(['status', '--endpoints', rest]);
      const ready = await fetch(`${rest}/readyz?verbose`);
      expect([status.code, ready.status]).toEqual([0, 200]);
      return [status.output, await ready.text()].map((text) => text.includes('import from etcd'));
    };
    expect(await warnings()).toEqual([false, false]);

    const words = [kvstore, 'import', '--from-etcd', etcd.url, '--endpoints', node.etcd];
    const following = startProgram(directory.path, [...words, '--follow']);
    await following.untilPrinted('press Enter');
    await following.stop('SIGKILL');
    expect(await warnings()).toEqual([true, true]);

    await startProgram(directory.path, words).result();
    expect(await warnings()).toEqual([false, false]);
  },
);
