import { existsSync, rmSync } from 'node:fs';
import { NodeDisk } from '@kvstore/disk';
import { positionAt } from '@kvstore/testing';
import { EngineDirectory } from './engine-directory.ts';
import { cleanUp, DIRECTORY, LABEL, temporaryRoot } from './engine.test-support.ts';

afterAll(cleanUp);

test('a commit into a removed directory fails only once the disk stops waiting', async () => {
  const root = temporaryRoot();
  const waiting = Promise.withResolvers<string>();
  const stopping = Promise.withResolvers<void>();
  class WaitingDisk extends NodeDisk {
    override async list(path: string) {
      if (!existsSync(root)) {
        waiting.resolve('waits');
        await stopping.promise;
      }
      return super.list(path);
    }
  }
  const files = new EngineDirectory({
    disk: new WaitingDisk(root),
    root,
    directory: DIRECTORY,
    label: LABEL,
    clock: { wallMs: () => 0 },
  });
  const { manifest, segments } = await files.open(() => undefined);
  rmSync(root, { recursive: true });
  const failure = manifest
    .commit({ removed: [], added: [], position: positionAt(1, 1) })
    .catch((error: unknown) => error);
  const first = await Promise.race([waiting.promise, failure]);
  stopping.resolve();
  expect(await failure).toMatchObject({ code: 'COMMIT_FAILED' });
  await Promise.all([manifest.close(), segments.close(), files.close()]);
  expect(first).toBe('waits');
});
