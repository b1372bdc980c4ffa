import { execFileSync } from 'node:child_process';
import {
  existsSync,
  mkdirSync,
  mkdtempSync,
  readdirSync,
  readFileSync,
  rmSync,
  writeFileSync,
} from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { acquireDirectoryLock } from '@kvstore/sqlite';
import { mountTmpfs } from '../../../../test/support/host/tmpfs.ts';
import { adoptNode } from './adopt.ts';
import { ClusterDirectory } from '../files/cluster-directory.ts';
import { readMemberList } from '../files/member-list.ts';

const IDENTITY = {
  format: 1,
  cluster: 'dev',
  node: 'node-1',
  incarnation: 1,
  established: true,
  founders: { 'node-1': 'a' },
};

let dataDir: string;

beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'kvstore adopt-'));
});
afterEach(() => rmSync(dataDir, { recursive: true }));

/** Creates a data directory as a standalone node leaves it. */
function standalone(identity: object = IDENTITY): void {
  for (const part of ['consensus', 'storage']) {
    mkdirSync(join(dataDir, 'standalone', part, 'g0'), { recursive: true });
  }
  writeFileSync(join(dataDir, 'standalone/identity.json'), JSON.stringify(identity));
  writeFileSync(join(dataDir, 'standalone/identity.json.new'), ' ');
  writeFileSync(join(dataDir, 'standalone/consensus/g0/log'), 'entries');
}

function expectAdopted(node = 'node-1', number = 1): void {
  expect(existsSync(join(dataDir, 'standalone'))).toBe(false);
  const parts = readdirSync(join(dataDir, node)).filter((name) => name !== '.gitignore');
  expect(parts).toEqual(['consensus', 'storage']);
  expect(readFileSync(join(dataDir, node, 'consensus/g0/log'), 'utf8')).toBe('entries');
  for (const part of ['consensus', 'storage']) {
    const identity = readFileSync(join(dataDir, node, part, 'identity.json'), 'utf8');
    expect(JSON.parse(identity)).toMatchObject({ node });
  }
  expect(readMemberList(new ClusterDirectory(dataDir))).toMatchObject({
    founders: [number],
    numbers: [number],
    highest: number,
  });
}

test('a standalone node becomes the only member of a cluster, and keeps its names', async () => {
  standalone({ ...IDENTITY, cluster: 'prod', node: 'node-7' });
  expect(await adoptNode(dataDir)).toContain(
    `npm run cluster -- --cluster prod --data-dir "${dataDir}"`,
  );
  expectAdopted('node-7', 7);
  await expect(adoptNode(dataDir)).rejects.toThrow(
    /but that of a cluster: npm run cluster -- --data/,
  );
});

test('a wrong folder is refused with a hint where to look, and nothing is created in it', async () => {
  await expect(adoptNode(join(dataDir, 'x'))).rejects.toThrow(
    /no data of a standalone node .* --data-dir DIR$/,
  );
  expect(readdirSync(dataDir)).toEqual([]);
});

test('a damaged identity is refused, and stays as it was', async () => {
  standalone();
  const path = join(dataDir, 'standalone/identity.json');
  for (const damaged of ['', '{"format":1,"clu', 'null']) {
    writeFileSync(path, damaged);
    await expect(adoptNode(dataDir)).rejects.toThrow(`${path} cannot be read. Keep the data`);
    expect(readFileSync(path, 'utf8')).toBe(damaged);
  }
});

test('an adoption that was interrupted before the data moved can be repeated', async () => {
  standalone();
  mkdirSync(join(dataDir, 'node-1'));
  writeFileSync(join(dataDir, 'node-1/in-the-way'), '');
  await expect(adoptNode(dataDir)).rejects.toThrow(/^.* has a cluster of its own \(node-1\)/);
  rmSync(join(dataDir, 'node-1'), { recursive: true });
  writeFileSync(join(dataDir, 'standalone/consensus/identity.json'), '{"node":');
  await adoptNode(dataDir);
  expectAdopted();
});

test('the suggested command moves an existing cluster aside, also a second time', async () => {
  for (const aside of ['former-cluster', 'former-cluster-2']) {
    standalone();
    for (const name of ['node-1', 'node-2', 'nats-1', 'cluster']) {
      mkdirSync(join(dataDir, name), { recursive: true });
    }
    writeFileSync(join(dataDir, 'cluster.json'), '{}');
    const refusal = await adoptNode(dataDir).then(String, String);
    const [, command] = /aside: (.*)$/.exec(refusal) ?? [];
    execFileSync('/bin/sh', ['-c', command as string]);
    expect(readdirSync(join(dataDir, aside))).toContain('node-2');
    await adoptNode(dataDir);
    expectAdopted();
  }
});

test.each([
  [
    'a node of another kind of name',
    { ...IDENTITY, node: 'db' },
    /called db and cannot be renamed/,
  ],
  ['a directory of the first version', { ...IDENTITY, founders: undefined }, /start and stop/],
])('%s is refused, and stays as it was', async (_what, identity, reason) => {
  standalone(identity);
  await expect(adoptNode(dataDir)).rejects.toThrow(reason);
  expect(existsSync(join(dataDir, 'standalone/identity.json'))).toBe(true);
});

test('data on a mount point cannot be moved, and stays standalone', async () => {
  mkdirSync(join(dataDir, 'standalone'));
  const { unmount } = mountTmpfs(join(dataDir, 'standalone'), 'size=1m');
  try {
    standalone();
    await expect(adoptNode(dataDir)).rejects.toThrow(/^cannot rename .*standalone.* \(EBUSY\)$/);
    expect(existsSync(join(dataDir, 'standalone/identity.json'))).toBe(true);
    expect(readMemberList(new ClusterDirectory(dataDir))).toBeUndefined();
  } finally {
    unmount();
  }
});

test('a running node is refused', async () => {
  standalone();
  const lock = acquireDirectoryLock(join(dataDir, 'standalone'));
  await expect(adoptNode(dataDir)).rejects.toThrow('is in use by another process: stop it');
  lock.release();
});
