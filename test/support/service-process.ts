/**
 * Starts one misconfigured service process next to a running cluster, to test that it refuses to
 * start or does no harm. The process gets a member's environment, with the test's changes.
 */
import { type ChildProcess, spawn } from 'node:child_process';
import { once } from 'node:events';
import { join } from 'node:path';
import { eventually } from '@kvstore/testing';
import type { Cluster } from './cluster.ts';
import { root } from './member.ts';
import { OFFLINE_AWS } from './offline-aws.ts';

export type ServiceApp = 'consensus' | 'storage' | 'gateway' | 'node';

const running = new Set<ChildProcess>();

/** Kills the services that a test left running: call it in `afterEach`. */
export async function killLeftoverServices(): Promise<void> {
  await Promise.all(
    [...running].map(async (child) => {
      const exit = once(child, 'exit');
      child.kill('SIGKILL');
      await exit;
    }),
  );
}

export class ServiceProcess {
  readonly #child: ChildProcess;
  #output = '';

  /** `build`: the folder of a package, if it is not that of this checkout. */
  constructor(
    app: ServiceApp | 'standalone' | 'backup',
    env: Readonly<Record<string, string>>,
    build = root,
  ) {
    this.#child = spawn(process.execPath, [join(build, `dist/${app}/main.js`)], {
      cwd: root,
      env: { PATH: process.env['PATH'], ...OFFLINE_AWS, ...env },
      stdio: ['ignore', 'pipe', 'pipe'],
    });
    running.add(this.#child);
    this.#child.once('exit', () => running.delete(this.#child));
    for (const stream of [this.#child.stdout, this.#child.stderr]) {
      stream?.on('data', (chunk: Buffer) => {
        this.#output += chunk.toString();
      });
    }
  }

  get output(): string {
    return this.#output;
  }

  get isRunning(): boolean {
    return this.#child.exitCode === null && this.#child.signalCode === null;
  }

  async kill(): Promise<void> {
    if (!this.isRunning) return;
    const exit = once(this.#child, 'exit');
    this.#child.kill('SIGKILL');
    await exit;
  }

  /** Waits for the process to exit with code 1, and returns its output. */
  async refusal(): Promise<string> {
    const [code] = (await once(this.#child, 'close')) as [number | null];
    expect({ code, output: this.#output }).toEqual({ code: 1, output: this.#output });
    return this.#output;
  }

  untilLogged(text: string, timeoutMs = 60_000): Promise<void> {
    return eventually(`"${text}" in its log`, () => this.#output.includes(text), timeoutMs).catch(
      (error: unknown) => {
        throw new Error(`${(error as Error).message}:\n${this.#output}`, { cause: error });
      },
    );
  }
}

/** The environment that `npm run cluster` gives a process of this role and name. */
export function serviceEnvironment(
  cluster: Cluster,
  dataDir: string,
  app: ServiceApp,
  name: string,
): Record<string, string> {
  return {
    KVSTORE_DATA_DIR: dataDir,
    KVSTORE_CLUSTER_SECRET_FILE: join(dataDir, 'cluster-secret'),
    KVSTORE_NATS_URL: cluster.file.nats.map(({ url }) => url).join(','),
    KVSTORE_NATS_USER: `${app}-${name}`,
    KVSTORE_NATS_PASSWORD_FILE: join(dataDir, 'cluster/passwords', `${app}-${name}`),
    KVSTORE_HTTP_PORT: '0',
    KVSTORE_GRPC_PORT: '0',
    KVSTORE_METRICS_PORT: '0',
    [app === 'gateway' ? 'KVSTORE_GATEWAY_NAME' : 'KVSTORE_NODE_ID']: name,
  };
}
