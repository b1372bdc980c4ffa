/** `examples/nest-service` is copied out of the installed package, and installed and tested as its README says. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import type { Run } from './tools.ts';

export function testNestService(project: string, run: Run, tarball: () => string): void {
  test('a copy of examples/nest-service installs, compiles and passes its tests', async () => {
    // Outside the project, the copy finds only the dependencies that it declares.
    const copy = temporaryDirectory();
    try {
      cpSync(join(project, 'node_modules/kvstore/examples/nest-service'), copy.path, {
        recursive: true,
      });
      await run(copy.path, 'npm', 'install', '--no-audit', '--prefer-offline', tarball());
      expect(await run(copy.path, 'npm', 'test')).toMatch(/ pass 5\n.* fail 0\n/);
    } finally {
      copy.remove();
    }
  });
}
