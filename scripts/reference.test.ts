import { readFileSync } from 'node:fs';
import { join } from 'node:path';
import { operationNames } from '@kvstore/api';
import { killLeftoverClusters } from '../test/support/cluster.ts';
import { referencePages } from './reference.ts';

afterAll(killLeftoverClusters);

test.each(Object.keys(referencePages))('%s matches the code', async (path) => {
  const written = readFileSync(join(import.meta.dirname, '..', path), 'utf8');
  expect((await referencePages[path]!()).trim()).toBe(written.trim());
});

test('the table in grpc.md lists every method', () => {
  const page = readFileSync(join(import.meta.dirname, '../docs/reference/grpc.md'), 'utf8');
  const cells = page.match(/^\|[^|]+/gm)?.join() ?? '';
  expect(operationNames.filter((name) => !cells.includes(`\`${name}\``))).toEqual([]);
});
