/** Writes the files of `test/releases/testdata/release-COMMIT`. */
import { execFileSync } from 'node:child_process';
import { readdirSync, writeFileSync } from 'node:fs';
import { constants, zstdCompressSync } from 'node:zlib';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { fixturePath } from '../fixtures.ts';

const SLOW_BYTES = 30_000_000;

export function archive(file: string, folder: string, ...words: readonly string[]): void {
  const tar = execFileSync('tar', ['-cf', '-', '-C', folder, ...words], { maxBuffer: 2 ** 30 });
  // Long-distance matching helps, because the programs of a package share most of their code, and
  // the members of a cluster most of their data, megabytes apart.
  const params = {
    // The highest levels take minutes for the preallocated logs of a cluster.
    [constants.ZSTD_c_compressionLevel]: tar.length > SLOW_BYTES ? 9 : 19,
    [constants.ZSTD_c_enableLongDistanceMatching]: 1,
    [constants.ZSTD_c_windowLog]: 27,
  };
  writeFileSync(file, zstdCompressSync(tar, { params }));
}

/** Archives the folder that `record` fills as `NAME-store.tar.zst`, and writes what it returns to `NAME-recording.json`. */
export async function writeStore(
  release: string,
  name: string | undefined,
  record: (folder: string) => Promise<object>,
): Promise<void> {
  const pathOf = (file: string) => fixturePath(release, name ? `${name}-${file}` : file);
  const directory = temporaryDirectory();
  const recorded = await record(directory.path);
  writeFileSync(pathOf('recording.json'), `${JSON.stringify(recorded, undefined, 2)}\n`);
  archive(pathOf('store.tar.zst'), directory.path, ...readdirSync(directory.path));
  directory.remove();
}
