/**
 * Temporary directories that are cleaned up together with the members, clusters and proxies
 * that the tests have left running. Hooks run in the order of their definition, so define a hook
 * that must run before this cleanup above the call.
 */
import { TcpProxy } from '@kvstore/testing';
import { killLeftoverClusters } from './cluster.ts';
import { killLeftovers } from './member.ts';
import { temporaryDirectory } from './temporary-directory.ts';

/** An empty directory for each test of a file or a `describe` block. */
export function directoryForEachTest(): { readonly path: string } {
  return directoryUntil(afterEach);
}

/** One directory for all tests of a file or a `describe` block. */
export function directoryForAllTests(): { readonly path: string } {
  return directoryUntil(afterAll);
}

/** The directory is created on first use, so skipped tests leave none behind. */
function directoryUntil(after: jest.Lifecycle): { readonly path: string } {
  let directory: ReturnType<typeof temporaryDirectory> | undefined;
  after(async () => {
    await killLeftovers();
    await Promise.all([killLeftoverClusters(), TcpProxy.closeAll()]);
    directory?.remove();
    directory = undefined;
  });
  return {
    get path() {
      directory ??= temporaryDirectory();
      return directory.path;
    },
  };
}
