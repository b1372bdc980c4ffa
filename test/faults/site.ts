/** A cluster that faults are injected into, with all that they need around it, in a temporary directory. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { type ClusterOptions, Cluster } from '../support/cluster.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { preloaded, type PreloadedModule } from './preloaded/preloaded.ts';

/** Prepares something before the cluster starts. An injector gets the result from `FaultSite.provided`. */
export type Need<Provided = unknown> = (preparation: Preparation) => Provided | Promise<Provided>;

export interface Preparation {
  /** An empty directory for the needs. Preloaded modules read their settings there. */
  readonly folder: string;
  readonly dataDir: string;
  readonly addFlags: (flags: readonly string[]) => void;
  readonly setVariables: (variables: Readonly<Record<string, string>>) => void;
  /** Sets variables for `kvstore` as a client, such as its authority. */
  readonly setClientVariables: (variables: Readonly<Record<string, string>>) => void;
  readonly preload: (module: PreloadedModule) => void;
  /** Puts a program such as `unshare` before the supervisor's command. */
  readonly launchWith: (words: readonly string[]) => void;
  /** Registers a step without which the cluster could not stop. */
  readonly beforeStop: (step: () => unknown) => void;
  /** Registers a step to run after the cluster has stopped. The last one runs first. */
  readonly onStop: (step: () => unknown) => void;
}

export interface Setup {
  /** Flags of `npm run cluster`. */
  readonly flags: readonly string[];
  readonly needs?: readonly Need[] | undefined;
  /** The supervisor's script. Default: that of the checkout. */
  readonly main?: string;
}

export class FaultSite {
  readonly #setup: Setup;
  readonly #provided = new Map<Need, unknown>();
  readonly #earlySteps: (() => unknown)[] = [];
  readonly #stopSteps: (() => unknown)[] = [];
  readonly folder: string;
  readonly clientVariables: Record<string, string> = {};
  #cluster: Cluster | undefined;
  #options: ClusterOptions | undefined;

  private constructor(setup: Setup) {
    const directory = temporaryDirectory();
    this.#setup = setup;
    this.#stopSteps.push(directory.remove);
    this.folder = directory.path;
  }

  /** Resolves when the cluster is spawned, which is before it serves. */
  static async launch(setup: Setup): Promise<FaultSite> {
    const site = new FaultSite(setup);
    try {
      await site.#launch();
      return site;
    } catch (error) {
      await site.stop();
      throw error;
    }
  }

  get cluster(): Cluster {
    if (this.#cluster === undefined) throw new Error('the site has stopped');
    return this.#cluster;
  }

  /** Whether the supervisor starts a process again that has ended. */
  get restartsProcesses(): boolean {
    return !this.#setup.flags.includes('--no-restart');
  }

  provided<Provided>(need: Need<Provided>): Provided {
    if (!this.#provided.has(need)) throw new Error(`add ${need.name} to the needs of the fault`);
    return this.#provided.get(need) as Provided;
  }

  /** Stops the cluster, and spawns it again on its data, with this script as the supervisor. */
  async relaunch(main: string): Promise<void> {
    await this.cluster.stop();
    this.#cluster = Cluster.launch({ ...(this.#options as ClusterOptions), main });
  }

  /** Ends the cluster and what was started for it, and removes their data. */
  async stop(): Promise<void> {
    for (const step of this.#earlySteps.splice(0)) await step();
    await this.#cluster?.stop();
    this.#cluster = undefined;
    for (const step of this.#stopSteps.splice(0).toReversed()) await step();
  }

  async #launch(): Promise<void> {
    const { folder } = this;
    const dataDir = join(folder, 'data');
    mkdirSync(dataDir);
    const args = [...this.#setup.flags];
    const env: Record<string, string> = {};
    const modules: PreloadedModule[] = [];
    const launcher: string[] = [];
    const preparation: Preparation = {
      folder,
      dataDir,
      addFlags: (flags) => args.push(...flags),
      setVariables: (variables) => Object.assign(env, variables),
      setClientVariables: (variables) => Object.assign(this.clientVariables, variables),
      preload: (module) => modules.push(module),
      launchWith: (words) => launcher.push(...words),
      beforeStop: (step) => this.#earlySteps.push(step),
      onStop: (step) => this.#stopSteps.push(step),
    };
    for (const need of this.#setup.needs ?? []) this.#provided.set(need, await need(preparation));
    if (modules.length > 0) Object.assign(env, preloaded(folder, ...modules));
    this.#options = { dataDir, args, env, launcher, main: this.#setup.main };
    this.#cluster = Cluster.launch(this.#options);
  }
}
