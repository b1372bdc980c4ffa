import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import { refuseStoreBeside, unservedDataWarning, STANDALONE_FOLDER } from './data-beside.ts';

const dataDir = directoryForEachTest();

function write(path: string): void {
  mkdirSync(dirname(join(dataDir.path, path)), { recursive: true });
  writeFileSync(join(dataDir.path, path), '{}');
}

test("each layout gets a notice about the other layout's data, and none if there is no such data", () => {
  expect(unservedDataWarning(join(dataDir.path, 'absent'), STANDALONE_FOLDER)).toBeUndefined();
  write('standalone/identity.json');
  write('standalone/consensus/identity.json');
  write('logs/consensus-1.log');
  expect(unservedDataWarning(dataDir.path, STANDALONE_FOLDER)).toBeUndefined();
  expect(unservedDataWarning(dataDir.path, 'node-1')).toContain(
    `${dataDir.path}/standalone has the data of a standalone node`,
  );
  write('node-1/consensus/identity.json');
  write('db/consensus/identity.json');
  expect(unservedDataWarning(dataDir.path, STANDALONE_FOLDER)).toContain(
    `${dataDir.path} also has the data of a cluster (db, node-1)`,
  );
  rmSync(join(dataDir.path, 'standalone'), { recursive: true });
  expect(unservedDataWarning(dataDir.path, 'node-1')).toBeUndefined();
});

test.each([
  ['standalone/identity.json', STANDALONE_FOLDER, 'node-1', 'a standalone node'],
  ['node-1/consensus/identity.json', 'node-2', STANDALONE_FOLDER, 'a cluster (node-1)'],
])('beside %s, %s starts and %s does not', (path, sameKind, otherKind, found) => {
  refuseStoreBeside(dataDir.path, otherKind);
  write(path);
  refuseStoreBeside(dataDir.path, sameKind);
  expect(() => refuseStoreBeside(dataDir.path, otherKind)).toThrow(`has the data of ${found}`);
});

test('a directory that already has both stores serves either', () => {
  write('standalone/identity.json');
  write('node-1/consensus/identity.json');
  for (const folder of [STANDALONE_FOLDER, 'node-1'])
    expect(() => refuseStoreBeside(dataDir.path, folder)).not.toThrow();
});
