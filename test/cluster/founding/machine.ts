/** One machine of a cluster: fixed addresses, a data directory that can be lost and put back, and a node or its services. */
import { existsSync, renameSync, rmSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { eventually, freePort } from '@kvstore/testing';
import { type App, Member } from '../../support/member.ts';

export interface Command {
  readonly app: App;
  /** See `MemberOptions`. */
  readonly build?: string;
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
  #members: readonly Member[] = [];

  private constructor(folder: string, number: number, ports: readonly number[]) {
    const [http = 0, link = 0, metrics = 0] = ports;
    this.number = number;
    this.url = `http://127.0.0.1:${http}`;
    this.linkPort = link;
    this.#metricsPort = metrics;
    this.dataDir = join(folder, `machine-${number}`);
  }

  static async three(folder: string): Promise<readonly [Machine, Machine, Machine]> {
    const ports = await Array.fromAsync({ length: 9 }, freePort);
    const machine = (number: number) => new Machine(folder, number, ports.slice(3 * (number - 1)));
    return [machine(1), machine(2), machine(3)];
  }

  get isRunning(): boolean {
    return this.#members.some(({ isRunning }) => isRunning);
  }

  /** The output of the machine's latest processes. */
  get output(): string {
    return this.#members.map(({ output }) => output).join('');
  }

  /** Among services, the gateway has the metrics port. */
  start(...commands: readonly Command[]): void {
    this.#members = commands.map(({ app, build, env }) => {
      const isNode = app === 'standalone' || app === 'node';
      const metrics = isNode || app === 'gateway' ? this.#metricsPort : 0;
      return Member.launch({
        dataDir: dirname(this.dataDir),
        app,
        build,
        ports: { http: Number(new URL(this.url).port), metrics },
        env: {
          KVSTORE_DATA_DIR: this.dataDir,
          ...(isNode && { KVSTORE_LINK_PORT: String(this.linkPort) }),
          ...env,
        },
      });
    });
  }

  async kill(): Promise<void> {
    await Promise.all(this.#members.map((member) => member.kill()));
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
  ask(method: string, path: string, body?: object, timeoutMs?: number): Promise<Answer> {
    return request(`${this.url}/api/v1/${path}`, method, body, timeoutMs);
  }

  async answers(probe: 'livez' | 'readyz'): Promise<boolean> {
    return (await request(`${this.url}/${probe}`)).status === 200;
  }

  /** The text of `/readyz?caught-up`. */
  async readiness(): Promise<string> {
    return (await request(`${this.url}/readyz?caught-up`)).text;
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

async function request(
  url: string,
  method = 'GET',
  body?: object,
  timeoutMs = ANSWER_MS,
): Promise<Answer> {
  const content = body && {
    body: JSON.stringify(body),
    headers: { 'content-type': 'application/json' },
  };
  try {
    const answer = await fetch(url, { method, signal: AbortSignal.timeout(timeoutMs), ...content });
    return { status: answer.status, text: await answer.text() };
  } catch {
    return { status: 0, text: '' };
  }
}
