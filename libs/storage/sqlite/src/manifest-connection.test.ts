import { join } from 'node:path';
import { temporaryDirectory } from '../../../../test/support/temporary-directory.ts';
import { openManifestSource } from './manifest-connection.ts';

test("a commit of the manifest flushes the drive's cache on macOS", async () => {
  const folder = temporaryDirectory();
  const source = await openManifestSource(join(folder.path, 'manifest.db'));
  try {
    expect(await source.query('PRAGMA fullfsync')).toEqual([{ fullfsync: 1 }]);
  } finally {
    await source.destroy();
    folder.remove();
  }
});
