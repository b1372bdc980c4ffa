/** A member of the layout `nodes` in a memory cgroup of its own. The limit covers its page cache, too. */
import { readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { MemoryCgroup } from '../../test/support/host/memory-cgroup.ts';
import { evictFiles, syncFiles } from './page-cache.ts';
import { diskTraffic } from '../measure/disk-use.ts';
import { metricsOf } from '../measure/metrics.ts';
import { cpuMicros, memory } from '../measure/process-usage.ts';
import { UsageError } from '../options.ts';
import { answers, Child } from '../systems/child.ts';
import type { Endpoints } from '../systems/system.ts';
import type { Teardown } from '../teardown.ts';

const WAIT_MS_MAX = 30 * 60_000;
/** These settings make a fill cheaper. The files stay alike, because the values do not compress. */
const FILL_VARIABLES = {
  KVSTORE_COMPRESSION: 'none',
  MALLOC_MMAP_THRESHOLD_: String(2 ** 25),
  MALLOC_TRIM_THRESHOLD_: String(2 ** 30),
};

export interface NodeOptions {
  readonly name: string;
  readonly checkout: string;
  readonly directory: string;
  readonly memoryBytes: number;
  readonly ports: { readonly http: number; readonly grpc: number; readonly metrics: number };
  readonly variables: Readonly<Record<string, string>>;
}

export class LimitedNode {
  readonly name: string;
  readonly http: string;
  readonly #options: NodeOptions;
  readonly #teardown: Teardown;
  readonly #group: MemoryCgroup;
  #started: Child | undefined;

  constructor(options: NodeOptions, teardown: Teardown) {
    const group = MemoryCgroup.create(options.memoryBytes);
    if (group === undefined) throw new UsageError('This needs Linux, root and a memory cgroup.');
    teardown.add(() => group.remove());
    this.name = options.name;
    this.http = `http://127.0.0.1:${options.ports.http}`;
    this.#options = options;
    this.#teardown = teardown;
    this.#group = group;
  }

  endpoints(): Promise<Endpoints> {
    return Promise.resolve({ http: this.http, grpc: `127.0.0.1:${this.#options.ports.grpc}` });
  }

  kill(): Promise<void> {
    return this.#child.stop('SIGKILL');
  }

  get storageDirectory(): string {
    return join(this.#options.directory, this.name, 'storage/g0');
  }

  start(): void {
    this.#spawn(this.#group.launcher, {});
  }

  /** Starts the node outside of its cgroup. */
  startForFill(): void {
    this.#spawn(['env'], FILL_VARIABLES);
  }

  /**
   * Evicts the node's files from the page cache, because pages cached outside its cgroup would not
   * count against its limit.
   */
  async evictFiles(): Promise<void> {
    syncFiles(this.#options.directory);
    await evictFiles(this.#options.directory);
  }

  /** Kills the process and deletes its data. */
  async destroy(): Promise<void> {
    await this.kill();
    await rm(this.#options.directory, { recursive: true, force: true });
  }

  /** Polls until `find` has a result. Rejects when the process ends. */
  until<T>(what: string, find: () => Promise<T | false | undefined>): Promise<T> {
    const probe = () => find().then((found) => (found === false ? undefined : found));
    return this.#child.until<T>(what, probe, { timeoutMs: WAIT_MS_MAX, everyMs: 200 });
  }

  /** A new cluster is ready before its feature level allows listings. */
  async serving(): Promise<void> {
    await this.until('serving', () => answers(`${this.http}/api/v1/keys?limit=1`));
  }

  /** Resolves when compactions, and the check of all files that follows a start, have ended. */
  async settled(): Promise<void> {
    await this.until('settled', async () => {
      const before = this.usage();
      await sleep(1_000);
      const after = this.usage();
      return after.cpuSeconds - before.cpuSeconds < 0.1 && after.readMB - before.readMB < 20;
    });
  }

  /** Resolves when this node's storage has reached the current applied index of `other`. */
  async caughtUpWith(other: LimitedNode): Promise<void> {
    const applied = 'kvstore_storage_applied_index';
    const target = await other.metric(applied);
    await this.until('caught up', async () => (await this.metric(applied)) >= target);
  }

  /** The sum of the metric's series that have all of these label values. */
  async metric(name: string, ...labels: readonly string[]): Promise<number> {
    const answer = await fetch(`http://127.0.0.1:${this.#options.ports.metrics}/metrics`);
    const lines = (await answer.text())
      .split('\n')
      .filter((line) => labels.every((label) => line.includes(`"${label}"`)));
    return metricsOf(lines.join('\n'), name)[name] ?? Number.NaN;
  }

  /**
   * Resource usage since the process started. Throws if the process has exited, for example after
   * running out of memory.
   */
  usage() {
    const { pid } = this.#child.process;
    const { readBytes, writtenBytes } = diskTraffic(pid);
    return {
      pid,
      cpuSeconds: cpuMicros(pid) / 1e6,
      readMB: readBytes / 1e6,
      writtenMB: writtenBytes / 1e6,
      peakMiB: memory(pid).peakMB,
      descriptors: readdirSync(`/proc/${pid}/fd`).length,
    };
  }

  get #child(): Child {
    if (this.#started === undefined) throw new Error(`${this.name} was not started.`);
    return this.#started;
  }

  #spawn(
    [command, ...launcher]: readonly [string, ...string[]],
    extra: NodeOptions['variables'],
  ): void {
    const { name, checkout, directory, ports, variables } = this.#options;
    const args = [...launcher, process.execPath, join(checkout, 'dist/cli/main.js'), 'node'];
    const env = {
      KVSTORE_NODE_ID: name,
      KVSTORE_DATA_DIR: directory,
      KVSTORE_HTTP_PORT: String(ports.http),
      KVSTORE_GRPC_PORT: String(ports.grpc),
      KVSTORE_METRICS_PORT: String(ports.metrics),
      ...variables,
      ...extra,
    };
    this.#started = new Child({ name, command, args, env }, this.#teardown);
  }
}
