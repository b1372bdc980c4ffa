/**
 * Three nodes whose `initial_cluster` is node-1, started without a supervisor: as `kvstore node`
 * with `peers`, or as services on one nats-server. Each node has a gateway with the same number.
 */
import { rmSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort, NatsServer } from '@kvstore/testing';
import type { Layout } from '../cluster.ts';
import { type ServiceApp, ServiceProcess } from '../service-process.ts';

interface Ports {
  readonly http: number;
  readonly link: number;
  readonly metrics: number;
}

const NUMBERS = [1, 2, 3];

export class SingleFounderCluster {
  readonly #folder: string;
  readonly #ports: readonly Ports[];
  readonly #nats: NatsServer | undefined;
  readonly #processes = new Map<number, readonly ServiceProcess[]>();

  private constructor(folder: string, ports: readonly Ports[], nats: NatsServer | undefined) {
    this.#folder = folder;
    this.#ports = ports;
    this.#nats = nats;
  }

  /** Resolves when all three nodes vote. */
  static async start(layout: Layout, folder: string): Promise<SingleFounderCluster> {
    const ports: Ports[] = [];
    while (ports.length < NUMBERS.length) {
      ports.push({ http: await freePort(), link: await freePort(), metrics: await freePort() });
    }
    const nats = layout === 'services' ? await NatsServer.start({ jetstream: true }) : undefined;
    const cluster = new SingleFounderCluster(folder, ports, nats);
    cluster.start(...NUMBERS);
    for (const node of ['node-2', 'node-3']) {
      await cluster.until(`${node} votes`, async () => {
        await cluster.call(1, 'POST', 'admin/members', JSON.stringify({ node }));
        const { text } = await cluster.call(1, 'GET', 'admin/members');
        return new RegExp(`"node":"${node}"[^}]*"role":"voter"`).test(text);
      });
    }
    return cluster;
  }

  start(...numbers: readonly number[]): void {
    const apps: readonly ServiceApp[] = this.#nats ? ['consensus', 'storage', 'gateway'] : ['node'];
    for (const number of numbers) {
      const started = apps.map((app) => new ServiceProcess(app, this.#environment(number, app)));
      this.#processes.set(number, started);
    }
  }

  async kill(...numbers: readonly number[]): Promise<void> {
    const processes = numbers.flatMap((number) => this.#processes.get(number) ?? []);
    await Promise.all(processes.map((each) => each.kill()));
  }

  wipe(number: number): void {
    rmSync(join(this.#folder, String(number)), { recursive: true });
  }

  /** The output of the node since its last start. */
  log(number: number): string {
    return (this.#processes.get(number) ?? []).map(({ output }) => output).join('');
  }

  /** The status is 0 if the gateway does not answer. */
  async call(number: number, method: string, path: string, body?: string, timeout = '1s') {
    const query = path.startsWith('keys/') ? `?timeout=${timeout}` : '';
    const url = `http://127.0.0.1:${this.#portsOf(number).http}/api/v1/${path}${query}`;
    try {
      const answer = await fetch(url, { method, ...(body !== undefined && { body }) });
      return { status: answer.status, isOk: answer.ok, text: await answer.text() };
    } catch {
      return { status: 0, isOk: false, text: '' };
    }
  }

  /** The answer of `/readyz?caught-up`, or empty if the gateway does not answer. */
  async readiness(number: number): Promise<string> {
    const url = `http://127.0.0.1:${this.#portsOf(number).http}/readyz?caught-up`;
    return (await fetch(url).catch(() => undefined))?.text() ?? '';
  }

  /** Whether the gateway of this node reports another store. */
  async isAlarmed(number: number): Promise<boolean> {
    const answer = await fetch(`http://127.0.0.1:${this.#portsOf(number).metrics}/metrics`);
    return /^kvstore_other_store_seen(\{.*\})? 1$/m.test(await answer.text());
  }

  /** Like `eventually`, with the logs in the error. */
  until(what: string, holds: () => boolean | Promise<boolean>): Promise<void> {
    const logs = (): string => NUMBERS.map((number) => this.log(number).slice(-3_000)).join('\n');
    return eventually(() => `${what}:\n${logs()}`, holds, 90_000);
  }

  #portsOf(number: number): Ports {
    return this.#ports[number - 1] as Ports;
  }

  #environment(number: number, app: ServiceApp): Record<string, string> {
    const { http, metrics } = this.#portsOf(number);
    const peers = NUMBERS.map((each) => `node-${each}=127.0.0.1:${this.#portsOf(each).link}`);
    return {
      KVSTORE_DATA_DIR: join(this.#folder, String(number)),
      KVSTORE_CLUSTER_SECRET: 'the secret of this test cluster',
      KVSTORE_INITIAL_CLUSTER: 'node-1',
      KVSTORE_NODE_ID: `node-${number}`,
      KVSTORE_GATEWAY_NAME: `gateway-${number}`,
      KVSTORE_HTTP_PORT: String(http),
      KVSTORE_GRPC_PORT: '0',
      KVSTORE_METRICS_PORT: app === 'node' || app === 'gateway' ? String(metrics) : '0',
      ...(this.#nats ? { KVSTORE_NATS_URL: this.#nats.url } : { KVSTORE_PEERS: peers.join(',') }),
    };
  }
}
