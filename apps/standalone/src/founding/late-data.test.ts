import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { STANDALONE_FOLDER } from '@kvstore/config';
import { directoryForEachTest } from '../../../../test/support/test-directory.ts';
import { LateDataDetector } from './late-data.ts';

const dataDir = directoryForEachTest();

function addNode(folder: string): void {
  mkdirSync(join(dataDir.path, folder));
  writeFileSync(join(dataDir.path, folder, 'identity.json'), '{}');
}

test('a store that was set aside before the start does not count, and a new folder does', () => {
  addNode('unused-store-1');
  const lateData = new LateDataDetector(dataDir.path);
  expect(lateData.check()).toBeUndefined();
  addNode('node-2');
  expect(lateData.check()?.cause).toContain('has received data');
});

test('a restore that ends just before the wait begins is noticed', () => {
  addNode(STANDALONE_FOLDER);
  expect(new LateDataDetector(dataDir.path).check()?.cause).toContain('has received data');
});
