/** Starts what a test needs, and ends all of it after the test. */
import { join } from 'node:path';
import { root } from '../support/member.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { CappedNode, type CappedStore } from './capped-store.ts';
import { Trial } from './trial.ts';

/**
 * `HEAVY_BUILD` selects another build, such as one without a fix. It names the folder that contains
 * `dist`.
 */
const BUILT_NODE = [
  process.execPath,
  join(process.env['HEAVY_BUILD'] ?? root, 'dist/standalone/main.js'),
] as const;

export class Stage {
  readonly #cleanups: (() => unknown)[] = [];

  defer(cleanup: () => unknown): void {
    this.#cleanups.unshift(cleanup);
  }

  folder(): string {
    const directory = temporaryDirectory();
    this.defer(() => directory.remove());
    return directory.path;
  }

  async node(
    limitMib: number,
    { dataDir = this.folder(), env = {}, program = BUILT_NODE, cores }: NodeChoices = {},
  ): Promise<CappedNode> {
    const node = new CappedNode(limitMib, { dataDir, env, program });
    this.defer(() => node.close());
    if (cores !== undefined) node.limitCores(cores);
    await node.start();
    return node;
  }

  trial(store: CappedStore, ...others: readonly CappedStore[]): Trial {
    const trial = new Trial(store, ...others);
    this.defer(() => trial.clients.close());
    return trial;
  }

  /** Call it in `afterEach`. */
  async clear(): Promise<void> {
    for (const cleanup of this.#cleanups.splice(0)) await cleanup();
  }
}

interface NodeChoices {
  readonly dataDir?: string;
  readonly env?: Readonly<Record<string, string>>;
  readonly program?: readonly [string, ...string[]];
  /** A CPU quota, which may be a fraction of a core. */
  readonly cores?: number;
}
