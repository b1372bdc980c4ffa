/** One machine of a cluster: fixed addresses, a data directory that can be lost and put back, and at most one process. */
import { existsSync, renameSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import { anyFreePorts } from '../../../apps/supervisor/src/cluster/port-plan.ts';
import { ServiceProcess } from '../../support/service-process.ts';

export interface Command {
  readonly app: 'standalone' | 'node';
  readonly env: Readonly<Record<string, string>>;
}

export interface Answer {
  /** 0 if there was no answer. */
  readonly status: number;
  readonly text: string;
}

const ANSWER_MS = 15_000;

export class Machine {
  readonly number: number;
  readonly url: string;
  readonly linkPort: number;
  readonly dataDir: string;
  readonly #metricsPort: number;
  #process: ServiceProcess | undefined;

  private constructor(folder: string, number: number, ports: readonly number[]) {
    const [http = 0, link = 0, metrics = 0] = ports;
    this.number = number;
    this.url = `http://127.0.0.1:${http}`;
    this.linkPort = link;
    this.#metricsPort = metrics;
    this.dataDir = join(folder, `machine-${number}`);
  }

  static async three(folder: string): Promise<readonly [Machine, Machine, Machine]> {
    const ports = await anyFreePorts(9);
    const machine = (number: number) => new Machine(folder, number, ports.slice(3 * (number - 1)));
    return [machine(1), machine(2), machine(3)];
  }

  get isRunning(): boolean {
    return this.#process?.isRunning === true;
  }

  /** The output of the machine's latest process. */
  get output(): string {
    return this.#process?.output ?? '';
  }

  /** `build`: see `ServiceProcess`. */
  start({ app, env }: Command, build?: string): void {
    const own = {
      KVSTORE_DATA_DIR: this.dataDir,
      KVSTORE_HTTP_PORT: new URL(this.url).port,
      KVSTORE_GRPC_PORT: '0',
      KVSTORE_LINK_PORT: String(this.linkPort),
      KVSTORE_METRICS_PORT: String(this.#metricsPort),
    };
    this.#process = new ServiceProcess(app, { ...own, ...env }, build);
  }

  async kill(): Promise<void> {
    await this.#process?.kill();
  }

  async loseDisk(): Promise<void> {
    await this.kill();
    rmSync(this.#lostDir, { recursive: true, force: true });
    renameSync(this.dataDir, this.#lostDir);
  }

  /** Whatever was written to the replacement disk is dropped. */
  async putDiskBack(): Promise<void> {
    await this.kill();
    if (existsSync(this.dataDir)) rmSync(this.dataDir, { recursive: true });
    renameSync(this.#lostDir, this.dataDir);
  }

  /** `path` is relative to `/api/v1/`. */
  ask(method: string, path: string, body?: object): Promise<Answer> {
    return request(`${this.url}/api/v1/${path}`, method, body);
  }

  async answers(probe: 'livez' | 'readyz'): Promise<boolean> {
    return (await request(`${this.url}/${probe}`)).status === 200;
  }

  /** Waits until the node names its store. The status has no id if no member has answered in time. */
  async storeId(): Promise<string> {
    let id = '';
    await eventually(`machine ${this.number} names its store`, async () => {
      const { status, text } = await this.ask('GET', 'admin/status');
      if (status === 200)
        id = (JSON.parse(text) as { cluster_id?: string | null }).cluster_id ?? '';
      return id !== '';
    });
    return id;
  }

  async hasAlarm(): Promise<boolean> {
    const { text } = await request(`http://127.0.0.1:${this.#metricsPort}/metrics`);
    return /^kvstore_other_store_seen(\{.*\})? 1$/m.test(text);
  }

  /** The sorted names of the voters, or none if no leader answers. */
  async voters(): Promise<readonly string[]> {
    const { status, text } = await this.ask('GET', 'admin/members');
    if (status !== 200) return [];
    const { members } = JSON.parse(text) as { members: { node: string; role: string }[] };
    const voters = members.filter(({ role }) => role === 'voter');
    return voters.map(({ node }) => node).toSorted();
  }

  get #lostDir(): string {
    return `${this.dataDir}-lost`;
  }
}

async function request(url: string, method = 'GET', body?: object): Promise<Answer> {
  const content = body && {
    body: JSON.stringify(body),
    headers: { 'content-type': 'application/json' },
  };
  try {
    const answer = await fetch(url, { method, signal: AbortSignal.timeout(ANSWER_MS), ...content });
    return { status: answer.status, text: await answer.text() };
  } catch {
    return { status: 0, text: '' };
  }
}
