/** A member of the layout `nodes` in a memory cgroup of its own. The limit covers its page cache, too. */
import { readdirSync } from 'node:fs';
import { rm } from 'node:fs/promises';
import { join } from 'node:path';
import { setTimeout as sleep } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import { MemoryCgroup } from '../../test/support/host/memory-cgroup.ts';
import { Member, type MemberOptions } from '../../test/support/member.ts';
import { evictFiles, syncFiles } from './page-cache.ts';
import { diskTraffic } from '../measure/disk-use.ts';
import { metricsOf } from '../measure/metrics.ts';
import { cpuMicros, memory } from '../measure/process-usage.ts';
import { UsageError } from '../options.ts';
import { answers } from '../systems/child.ts';
import type { Endpoints } from '../systems/system.ts';
import type { Teardown } from '../teardown.ts';

const WAIT_MS_MAX = 30 * 60_000;
const PAUSE_MS_MAX = 200;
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
  readonly #group: MemoryCgroup;
  #member: Member | undefined;

  constructor(options: NodeOptions, teardown: Teardown) {
    const group = MemoryCgroup.create(options.memoryBytes);
    if (group === undefined) throw new UsageError('This needs Linux, root and a memory cgroup.');
    teardown.add(() => this.kill().then(() => group.remove()));
    this.name = options.name;
    this.http = `http://127.0.0.1:${options.ports.http}`;
    this.#options = options;
    this.#group = group;
  }

  endpoints(): Promise<Endpoints> {
    return Promise.resolve({ http: this.http, grpc: `127.0.0.1:${this.#options.ports.grpc}` });
  }

  async kill(): Promise<void> {
    await this.#member?.kill();
  }

  get storageDirectory(): string {
    return join(this.#options.directory, 'data', this.name, 'storage/g0');
  }

  start(): void {
    this.#launch({ cgroup: this.#group });
  }

  /** Starts the node outside of its cgroup. */
  startForFill(): void {
    this.#launch({ env: FILL_VARIABLES });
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

  /** Rejects when the process ends. */
  until(what: string, condition: () => Promise<boolean | undefined>): Promise<void> {
    const holds = async () => {
      this.#runningMember();
      return (await condition()) === true;
    };
    return eventually(`${this.name} is ${what}`, holds, WAIT_MS_MAX, PAUSE_MS_MAX);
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
    const { pid } = this.#runningMember();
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

  #runningMember(): Member {
    if (this.#member?.isRunning) return this.#member;
    throw new Error(this.#member?.deaths[0] ?? `${this.name} does not run.`);
  }

  #launch({ cgroup, env: extra }: Pick<MemberOptions, 'cgroup' | 'env'>): void {
    const { name, checkout: build, directory: dataDir, ports, variables } = this.#options;
    const env = { KVSTORE_NODE_ID: name, ...variables, ...extra };
    this.#member = Member.launch({ dataDir, app: 'node', build, cgroup, ports, env });
  }
}
