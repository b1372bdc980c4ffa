/** A real etcd, kube-apiserver and kube-controller-manager on loopback, with `kubectl` and `helm` for them. */
import { execFile, spawnSync } from 'node:child_process';
import { generateKeyPairSync, randomBytes } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, writeFileSync } from 'node:fs';
import type { IncomingMessage } from 'node:http';
import { Agent, request } from 'node:https';
import { join } from 'node:path';
import { text } from 'node:stream/consumers';
import { promisify } from 'node:util';
import { eventually, freePort } from '@kvstore/testing';
import { Authority } from '@kvstore/tls/authority';
import { Program } from '../support/program.ts';

const ETCD = process.env['ETCD_BIN'] ?? 'etcd';
const PROGRAMS = [ETCD, 'kube-apiserver', 'kube-controller-manager', 'kubectl', 'helm'];
const CONTROLLERS = [
  'statefulset',
  'serviceaccount',
  'pvc-protection',
  'disruption',
  'deployment',
  'replicaset',
  'job',
  'garbagecollector',
];

export const hasControlPlane = spawnSync('which', PROGRAMS).status === 0;
/** The requirements, for use in test titles. */
export const NEEDS = 'etcd, kube-apiserver, kube-controller-manager, kubectl and helm in PATH';

const freeUrl = async (scheme: string) => `${scheme}://127.0.0.1:${await freePort()}`;

export class ApiError extends Error {
  readonly status: number;

  constructor(status: number, message: string) {
    super(message);
    this.status = status;
  }
}

export class ControlPlane {
  /** A kubeconfig with all permissions. */
  readonly kubeconfig: string;
  readonly #folder: string;
  readonly #token = randomBytes(16).toString('hex');
  readonly #programs: Program[] = [];
  #agent: Agent | undefined;
  #server = '';
  #authority = '';

  constructor(folder: string) {
    this.#folder = folder;
    this.kubeconfig = join(folder, 'kubeconfig');
  }

  /** `store`: endpoints to use in place of an etcd of its own. */
  async start(
    store?: string,
    controllerFlags: Readonly<Record<string, string>> = {},
  ): Promise<void> {
    this.#server = await freeUrl('https');
    this.#writeFiles();
    this.#spawn('kube-apiserver', {
      'etcd-servers': store ?? (await this.#startEtcd()),
      'bind-address': '127.0.0.1',
      'advertise-address': '127.0.0.1',
      'endpoint-reconciler-type': 'none',
      'secure-port': new URL(this.#server).port,
      'tls-cert-file': 'tls.crt',
      'tls-private-key-file': 'tls.key',
      'token-auth-file': 'tokens.csv',
      'authorization-mode': 'RBAC',
      'service-account-issuer': this.#server,
      'service-account-key-file': 'accounts.key',
      'service-account-signing-key-file': 'accounts.key',
      'service-cluster-ip-range': '10.96.0.0/24',
    });
    const isReady = () => this.#send('GET', '/readyz').then(Boolean, () => false);
    const logs = (): string => this.#programs.map(({ tail }) => tail).join('\n');
    await eventually(() => `kube-apiserver is ready\n${logs()}`, isReady, 180_000);
    this.#spawn('kube-controller-manager', {
      kubeconfig: this.kubeconfig,
      controllers: CONTROLLERS.join(),
      'leader-elect': 'false',
      'secure-port': '0',
      'flex-volume-plugin-dir': 'plugins',
      ...controllerFlags,
    });
  }

  async stop(): Promise<void> {
    this.#agent?.destroy();
    for (const program of this.#programs.toReversed()) await program.kill();
  }

  /** A PATCH is a merge patch. Throws `ApiError`. */
  async call<Answer>(method: string, path: string, body?: object): Promise<Answer> {
    return JSON.parse(await this.#send(method, path, body)) as Answer;
  }

  /** Resolves with the output, and rejects with the error message. */
  async run(program: 'kubectl' | 'helm', words: readonly string[], input = ''): Promise<string> {
    const running = promisify(execFile)(program, words, { env: this.#env, cwd: this.#folder });
    running.child.stdin?.on('error', () => undefined).end(input);
    return (await running).stdout;
  }

  /** Lets the server store objects of a kind whose controller does not run here. */
  async define(group: string, kind: string): Promise<void> {
    const plural = `${kind.toLowerCase()}s`;
    const openAPIV3Schema = { type: 'object', 'x-kubernetes-preserve-unknown-fields': true };
    const versions = [{ name: 'v1', served: true, storage: true, schema: { openAPIV3Schema } }];
    await this.call('POST', '/apis/apiextensions.k8s.io/v1/customresourcedefinitions', {
      metadata: { name: `${plural}.${group}` },
      spec: { group, scope: 'Namespaced', names: { plural, kind }, versions },
    });
    const isServed = async () =>
      (await this.#send('GET', `/apis/${group}/v1`).catch(() => '')).includes(plural);
    await eventually(`${kind} is served`, isServed);
  }

  /** The text of a kubeconfig with the rights of a service account. */
  async kubeconfigOf(namespace: string, account: string): Promise<string> {
    const path = `/api/v1/namespaces/${namespace}/serviceaccounts/${account}/token`;
    const request = { spec: { expirationSeconds: 86_400 } };
    const { status } = await this.call<{ status: { token: string } }>('POST', path, request);
    return this.#kubeconfigWith(status.token);
  }

  #kubeconfigWith(token: string): string {
    const cluster = { server: this.#server, 'certificate-authority-data': btoa(this.#authority) };
    return JSON.stringify({
      apiVersion: 'v1',
      kind: 'Config',
      'current-context': 'test',
      clusters: [{ name: 'test', cluster }],
      users: [{ name: 'test', user: { token } }],
      contexts: [{ name: 'test', context: { cluster: 'test', user: 'test' } }],
    });
  }

  get #env(): NodeJS.ProcessEnv {
    return { PATH: process.env['PATH'], HOME: this.#folder, KUBECONFIG: this.kubeconfig };
  }

  async #send(method: string, path: string, body?: object): Promise<string> {
    const headers = {
      authorization: `Bearer ${this.#token}`,
      'content-type': method === 'PATCH' ? 'application/merge-patch+json' : 'application/json',
    };
    const payload = body === undefined ? '' : JSON.stringify(body);
    const sent = request(this.#server + path, {
      method,
      agent: this.#agent,
      headers: { ...headers, 'content-length': Buffer.byteLength(payload) },
    });
    const [response] = (await once(sent.end(payload), 'response')) as [IncomingMessage];
    const [status, answer] = [response.statusCode ?? 0, await text(response)];
    if (status >= 300) throw new ApiError(status, `${method} ${path}: ${answer}`);
    return answer;
  }

  async #startEtcd(): Promise<string> {
    const [clients, peers] = [await freeUrl('http'), await freeUrl('http')];
    this.#spawn(ETCD, {
      'data-dir': 'etcd',
      'listen-client-urls': clients,
      'advertise-client-urls': clients,
      'listen-peer-urls': peers,
      'initial-advertise-peer-urls': peers,
      'initial-cluster': `default=${peers}`,
    });
    return clients;
  }

  #writeFiles(): void {
    mkdirSync(this.#folder, { recursive: true });
    const authority = Authority.open(join(this.#folder, 'authority'), 'kubernetes');
    const { cert, key } = authority.issue({ name: 'kube-apiserver', hosts: ['127.0.0.1'] });
    const { privateKey } = generateKeyPairSync('ec', { namedCurve: 'P-256' });
    this.#authority = authority.cert;
    const files = {
      'tls.crt': cert,
      'tls.key': key,
      'accounts.key': privateKey.export({ type: 'sec1', format: 'pem' }),
      'tokens.csv': `${this.#token},admin,1,system:masters\n`,
      kubeconfig: this.#kubeconfigWith(this.#token),
    };
    for (const [name, content] of Object.entries(files)) {
      writeFileSync(join(this.#folder, name), content, { mode: 0o600 });
    }
    this.#agent = new Agent({ ca: authority.cert, keepAlive: true });
  }

  #spawn(program: string, flags: Readonly<Record<string, string>>): void {
    const words = Object.entries(flags).map(([name, value]) => `--${name}=${value}`);
    this.#programs.push(new Program([program, ...words], { cwd: this.#folder, env: this.#env }));
  }
}
