import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { directoryForAllTests } from '../../../test/support/test-directory.ts';
import { leftoversOf } from './leftovers.ts';

const dataDir = directoryForAllTests();

test('folders that a rebuild, a recovery or a removal has set aside are leftovers, and live data is not', () => {
  const leftovers = [
    'node-1/storage/g0.aside-20260102T030405Z',
    'before-recovery-2',
    'removed/node-3-2026',
  ];
  for (const folder of [...leftovers, 'node-1/storage/g0', 'node-2/storage/g0.aside-1']) {
    mkdirSync(join(dataDir.path, folder), { recursive: true });
  }
  expect(leftoversOf({ dataPath: join(dataDir.path, 'node-1'), group: 'g0' })).toEqual(
    leftovers.map((folder) => join(dataDir.path, folder)),
  );
});
