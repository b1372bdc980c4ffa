import { killLeftoverClusters } from './cluster-process.ts';
import { killLeftovers } from './node-process.ts';
import { temporaryDirectory } from './temporary-directory.ts';

/**
 * An empty directory for each test of a file. After the test its nodes and clusters are stopped,
 * and the directory is removed.
 */
export function directoryForEachTest(): { readonly path: string } {
  let directory: ReturnType<typeof temporaryDirectory>;
  beforeEach(() => {
    directory = temporaryDirectory();
  });
  afterEach(async () => {
    killLeftovers();
    await killLeftoverClusters();
    directory.remove();
  });
  return {
    get path() {
      return directory.path;
    },
  };
}
