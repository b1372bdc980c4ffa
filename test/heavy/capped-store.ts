/** A store whose processes each run in a memory cgroup, where the kernel kills one that needs more. */
import { needs } from '@kvstore/testing';
import { MemoryCgroup } from '../support/host/memory-cgroup.ts';
import { type MemberOptions, Member } from '../support/member.ts';

export interface Addresses {
  readonly rest: string;
  readonly grpc: string;
  readonly etcd: string;
}

export interface CappedStore {
  /** The addresses may change with a restart. */
  readonly addresses: Addresses;
  /** Describes each process that has ended by itself, with the end of its log. */
  readonly deaths: readonly string[];
  killAndRestart(): Promise<void>;
  close(): Promise<void>;
}

export const LOG_TAIL_CHARS = 4_000;

export function cgroupOf(limitMib: number): MemoryCgroup {
  const group = MemoryCgroup.create(limitMib * 1024 * 1024);
  needs(group !== undefined, 'Linux, root and a memory cgroup');
  return group;
}

type CappedNodeOptions = MemberOptions & Required<Pick<MemberOptions, 'program'>>;

export class CappedNode implements CappedStore {
  readonly deaths: string[] = [];
  readonly #group: MemoryCgroup;
  readonly #options: CappedNodeOptions;
  #process: Member | undefined;

  constructor(limitMib: number, options: CappedNodeOptions) {
    this.#group = cgroupOf(limitMib);
    this.#options = options;
  }

  get addresses(): Addresses & { readonly metrics: string } {
    if (this.#process === undefined) throw new Error('the node is not started');
    return this.#process;
  }

  get anonymousMib(): number {
    return this.#process?.anonymousMib ?? Number.NaN;
  }

  get output(): string {
    return this.#process?.output ?? '';
  }

  /** Call it before the first start. */
  limitCores(cores: number): void {
    needs(this.#group.limitCores(cores), 'a CPU cgroup');
  }

  async start(): Promise<void> {
    const { dataDir, env, program } = this.#options;
    const node = await Member.start({
      dataDir,
      env: { KVSTORE_ETCD_PORT: '0', KVSTORE_ETCD_NAMESPACE: 'default', ...env },
      program: [...this.#group.launcher, ...program],
    });
    this.#process = node;
    const ended = (cause: unknown): void => {
      if (this.#process !== node) return;
      const tail = node.output.slice(-LOG_TAIL_CHARS);
      this.deaths.push(`the node of ${dataDir} died (${String(cause)}):\n${tail}`);
    };
    node.exited().then((code) => ended(code ?? 'killed'), ended);
  }

  async killAndRestart(): Promise<void> {
    await this.#kill();
    await this.start();
  }

  /** Stops the node with a signal. Throws with the end of its log unless the exit code is 0. */
  async stop(): Promise<void> {
    const node = this.#process;
    this.#process = undefined;
    const code = await node?.stop();
    if (code !== 0)
      throw new Error(`the node exited with ${code}:\n${node?.output.slice(-LOG_TAIL_CHARS)}`);
  }

  async close(): Promise<void> {
    await this.#kill();
    await this.#group.remove();
  }

  async #kill(): Promise<void> {
    const node = this.#process;
    this.#process = undefined;
    await node?.kill();
  }
}
