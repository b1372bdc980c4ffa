/** After each command that writes data or secrets into a project, `git add -A` takes only the user's files. */
import { execFileSync } from 'node:child_process';
import { existsSync, globSync, mkdirSync, readFileSync, statSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { longTest, some } from '@kvstore/testing';
import { NEWEST_LEVEL, releasedPackage } from '../releases/fixtures.ts';
import { backUp } from '../releases/records/backups.ts';
import { Cluster } from '../support/cluster.ts';
import { runCli } from '../support/command-line.ts';
import { Member, root } from '../support/member.ts';
import { directoryForEachTest } from '../support/test-directory.ts';

const directory = directoryForEachTest();
const SECURE = ['configure', '--secure', '--backup-folder', '/mnt/backups', '10.0.0.1'];
const WITH_BACKUPS = { KVSTORE_BACKUP_FOLDER: 'backups' };
const WITH_AUDIT = { KVSTORE_AUDIT_DESTINATIONS: '[{"type": "file", "path": "audit/audit.log"}]' };

const pathOf = (name: string): string => join(directory.path, name);
const kvstore = (...words: readonly string[]) => runCli(words, { cwd: directory.path });

function git(...words: readonly string[]): string {
  const env = { PATH: process.env['PATH'] };
  return execFileSync('git', words, { cwd: directory.path, env, encoding: 'utf8', stdio: 'pipe' });
}

function addedFiles(): readonly string[] {
  git('init');
  git('read-tree', '--empty');
  git('add', '-A');
  return git('ls-files').match(/.+/g) ?? [];
}

function writeUserFile(name: string): void {
  mkdirSync(dirname(pathOf(name)), { recursive: true });
  writeFileSync(pathOf(name), 'mine\n');
}

const COMMANDS = [
  [[...SECURE, '10.0.0.2', '10.0.0.3']],
  [['configure', '--token', '--tls', 'node-1=10.0.0.1']],
  [['certificates', 'node-1=10.0.0.1', 'ann']],
];

test.each(some(COMMANDS, 1))(
  'kvstore %j, also in a folder of an earlier version',
  async (words) => {
    await kvstore(...words);
    expect(addedFiles()).toEqual([]);
    git('clean', '-fx', '*/.gitignore');
    expect(addedFiles()).not.toEqual([]);
    await kvstore(...(words[0] === 'configure' ? ['configure'] : words));
    expect(addedFiles()).toEqual([]);
  },
);

test('configure ignores only its subfolders in a folder of the user', async () => {
  writeUserFile('deploy/main.tf');
  await kvstore(...SECURE, '10.0.0.2', '10.0.0.3', '--to', 'deploy');
  expect(addedFiles()).toEqual(['deploy/admin.env', 'deploy/cluster.json', 'deploy/main.tf']);
});

longTest()(
  'a node ignores the data, backups and audit files of the newest release, which still opens them',
  async () => {
    writeUserFile('backups/README');
    const options = { dataDir: directory.path, env: { ...WITH_BACKUPS, ...WITH_AUDIT } };
    const released = { ...options, build: releasedPackage() };
    const held = {
      ...options,
      args: ['--feature-level-limit', String(NEWEST_LEVEL)],
    };
    for (const each of [released, held, released]) {
      const node = await Member.start(each);
      await backUp(node.rest);
      await node.stop();
      if (each === held) expect(addedFiles()).toEqual(['backups/README']);
    }
  },
);

test('start, restore and recover', async () => {
  mkdirSync(pathOf('backups'));
  const node = await Member.start({ dataDir: directory.path, env: WITH_BACKUPS });
  await backUp(node.rest);
  await node.stop();
  await kvstore('restore', '--backup-folder', 'backups', '--data-dir', 'restored');
  expect(addedFiles()).toEqual([]);
  git('clean', '-fx', 'data/.gitignore');
  await kvstore('recover', '--data-dir', 'data', '--yes');
  expect(addedFiles()).toEqual([]);
});

longTest()('a cluster, also in a folder of an earlier version', async () => {
  mkdirSync(pathOf('backups'));
  const env = { KVSTORE_BACKUP_FOLDER: pathOf('backups') };
  const args = ['--layout', 'services', '--nodes', '1', '--tls'];
  const options = { dataDir: pathOf('data'), env, args };
  await (await Cluster.start(options)).stop();
  expect(addedFiles()).toEqual([]);
  git('clean', '-fx', 'data/.gitignore');
  await (await Cluster.start(options)).stop();
  expect(addedFiles()).toEqual([]);
});

longTest()('a node in the root of a project hides none of its files', async () => {
  const mine = ['backup-2026/dump.sql', 'logs/notes.log', 'node-20/Dockerfile'];
  for (const name of mine) writeUserFile(name);
  await (await Member.start({ dataDir: directory.path, args: ['--data-dir', '.'] })).stop();
  expect(existsSync(pathOf('.gitignore'))).toBe(false);
  expect(addedFiles()).toEqual([...mine, 'cluster-secret'].toSorted());
});

test("the manual's recipes make private files that git ignores", () => {
  const generates = /^ *(.*openssl rand [^|$]*> [\w$]+\.(token|key|password)\b.*)$/gm;
  const pages = globSync(['README.md', 'docs/**/*.md', 'examples/*/README.md'], { cwd: root });
  const recipes = pages.flatMap((page) => {
    const blocks = readFileSync(join(root, page), 'utf8').match(/^```sh$[^]*?^```$/gm) ?? [];
    return blocks.filter((block) => block.match(generates));
  });
  expect(recipes.length).toBeGreaterThan(5);
  for (const recipe of recipes) {
    git('init');
    git('clean', '-fxd');
    // Compose runs in a checkout. Elsewhere, the last line may lack its line break.
    const isInCheckout = recipe.includes('docker compose');
    const ignored = isInCheckout ? readFileSync(join(root, '.gitignore')) : 'node_modules';
    writeFileSync(pathOf('.gitignore'), ignored);
    const lines = [...recipe.match(generates)!, ...(recipe.match(/^.*\.gitignore.*$/gm) ?? [])];
    execFileSync('sh', ['-ec', ['name=ann', ...lines].join('\n')], { cwd: directory.path });
    const modes = globSync(pathOf('*')).map((path) => statSync(path).mode & 0o777);
    expect([recipe, new Set(modes), addedFiles()]).toEqual([
      recipe,
      new Set([0o600]),
      ['.gitignore'],
    ]);
  }
});
