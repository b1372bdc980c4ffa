import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { dirname, join } from 'node:path';
import { refuseStoreBeside, unservedDataWarning, STANDALONE_FOLDER } from './data-beside.ts';

let dataDir: string;

beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'kvstore-beside-'));
});
afterEach(() => rmSync(dataDir, { recursive: true }));

function write(path: string): void {
  mkdirSync(dirname(join(dataDir, path)), { recursive: true });
  writeFileSync(join(dataDir, path), '{}');
}

test("each layout gets a notice about the other layout's data, and none if there is no such data", () => {
  expect(unservedDataWarning(join(dataDir, 'absent'), STANDALONE_FOLDER)).toBeUndefined();
  write('standalone/identity.json');
  write('standalone/consensus/identity.json');
  write('logs/consensus-1.log');
  expect(unservedDataWarning(dataDir, STANDALONE_FOLDER)).toBeUndefined();
  expect(unservedDataWarning(dataDir, 'node-1')).toContain(
    `${dataDir}/standalone has the data of a standalone node`,
  );
  write('node-1/consensus/identity.json');
  write('db/consensus/identity.json');
  expect(unservedDataWarning(dataDir, STANDALONE_FOLDER)).toContain(
    `${dataDir} also has the data of a cluster (db, node-1)`,
  );
  rmSync(join(dataDir, 'standalone'), { recursive: true });
  expect(unservedDataWarning(dataDir, 'node-1')).toBeUndefined();
});

test.each([
  ['standalone/identity.json', STANDALONE_FOLDER, 'node-1', 'a standalone node'],
  ['node-1/consensus/identity.json', 'node-2', STANDALONE_FOLDER, 'a cluster (node-1)'],
])('beside %s, %s starts and %s does not', (path, sameKind, otherKind, found) => {
  refuseStoreBeside(dataDir, otherKind);
  write(path);
  refuseStoreBeside(dataDir, sameKind);
  expect(() => refuseStoreBeside(dataDir, otherKind)).toThrow(`has the data of ${found}`);
});

test('a directory that already has both stores serves either', () => {
  write('standalone/identity.json');
  write('node-1/consensus/identity.json');
  for (const folder of [STANDALONE_FOLDER, 'node-1'])
    expect(() => refuseStoreBeside(dataDir, folder)).not.toThrow();
});
