/** `examples/nest-service` is copied out of the installed package, and installed and tested as its README says. */
import { cpSync } from 'node:fs';
import { join } from 'node:path';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { checkReplicas, checkRollingDeploy } from './nest-replicas.ts';
import type { Run } from './tools.ts';

const LONG_MS = 300_000;

export function testNestService(project: string, run: Run, tarball: () => string): void {
  describe('a copy of examples/nest-service', () => {
    // Outside the project, the copy finds only the dependencies that it declares.
    let copy: ReturnType<typeof temporaryDirectory>;
    beforeAll(async () => {
      copy = temporaryDirectory();
      cpSync(join(project, 'node_modules/kvstore/examples/nest-service'), copy.path, {
        recursive: true,
      });
      await run(copy.path, 'npm', 'install', '--no-audit', '--prefer-offline', tarball());
      await run(copy.path, 'npm', 'run', 'build');
    }, LONG_MS);
    afterAll(() => copy.remove());

    test('passes its tests', async () => {
      expect(await run(copy.path, 'npm', 'test')).toMatch(/ pass 5\n.* fail 0\n/);
    });

    test(
      'outlasts a burst, a killed replica and a restart of the store',
      () => checkReplicas(copy.path),
      LONG_MS,
    );

    test(
      'finishes a long scheduled job once during a rolling deploy',
      () => checkRollingDeploy(copy.path),
      LONG_MS,
    );
  });
}
