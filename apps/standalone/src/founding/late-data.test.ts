import { mkdirSync, mkdtempSync, rmSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { STANDALONE_FOLDER } from '@kvstore/config';
import { LateDataDetector } from './late-data.ts';

let dataDir: string;

beforeEach(() => {
  dataDir = mkdtempSync(join(tmpdir(), 'kvstore-late-data-'));
});
afterEach(() => rmSync(dataDir, { recursive: true }));

function addNode(folder: string): void {
  mkdirSync(join(dataDir, folder));
  writeFileSync(join(dataDir, folder, 'identity.json'), '{}');
}

test('a store that was set aside before the start does not count, and a new folder does', () => {
  addNode('unused-store-1');
  const lateData = new LateDataDetector(dataDir);
  expect(lateData.check()).toBeUndefined();
  addNode('node-2');
  expect(lateData.check()?.cause).toContain('has received data');
});

test('a restore that ends just before the wait begins is noticed', () => {
  addNode(STANDALONE_FOLDER);
  expect(new LateDataDetector(dataDir).check()?.cause).toContain('has received data');
});
