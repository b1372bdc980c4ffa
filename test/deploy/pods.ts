/**
 * Runs pods as processes, in place of a container runtime, a pod network and cluster DNS. Each pod has a loopback address of its
 * own (Linux answers on all of 127.0.0.0/8), its mounts are folders, and its name resolves in its namespace while it runs.
 */
import { type ChildProcess, execFile, spawn } from 'node:child_process';
import { randomInt } from 'node:crypto';
import { once } from 'node:events';
import { mkdirSync, rmSync, writeFileSync } from 'node:fs';
import { dirname, join } from 'node:path';
import { createInterface } from 'node:readline';
import { promisify } from 'node:util';
import type { Container, Pod } from 'kubernetes-types/core/v1.js';
import { Authority } from '@kvstore/tls/authority';
import { needsLinux } from '@kvstore/testing';
import { root } from '../support/member.ts';

export type Files = Readonly<Record<string, string>>;
/** A claim is a folder that outlives its pods. */
export type Volume = { readonly files: Files } | { readonly claim: string };

/** The spec of a cert-manager Certificate. */
export interface CertificateSpec {
  readonly commonName: string;
  readonly dnsNames: readonly string[];
  readonly secretName: string;
}

const ADDRESSES_MAX = 250;
/** A preloaded resolver, so that no name is sent to a DNS server. */
const RESOLVER = `
const dns = require('node:dns');
const { readFileSync } = require('node:fs');
const { isIP } = require('node:net');
const { lookup } = dns;
dns.lookup = (name, ...rest) => {
  if (isIP(name) !== 0) return lookup(name, ...rest);
  try {
    return lookup(readFileSync(process.env.POD_NAMES + '/' + name, 'utf8'), ...rest);
  } catch {
    process.nextTick(rest.at(-1), Object.assign(new Error('no such name'), { code: 'ENOTFOUND' }));
  }
};
dns.promises.lookup = require('node:util').promisify(dns.lookup);`;

export class Pods {
  /** What all pods have logged. */
  output = '';
  onLine: ((pod: string, line: string, process: PodProcess) => void) | undefined;
  /** For each image, the folder that has its `dist`. */
  readonly images = new Map([['kvstore:latest', root]]);
  readonly #folder: string;
  readonly #network = `127.${randomInt(1, 255)}.${randomInt(255)}`;
  readonly #running = new Set<PodProcess>();
  #starts = 0;
  #addresses = 0;

  constructor(folder: string) {
    needsLinux();
    this.#folder = folder;
    write(join(folder, 'resolver.cjs'), RESOLVER);
  }

  /** A new address, to which the name of the Service resolves in its namespace. */
  addService(namespace: string, name: string): string {
    const address = this.#nextAddress();
    write(join(this.#folder, 'names', namespace, `${name}.${namespace}.svc`), address);
    return address;
  }

  /**
   * The Secret that cert-manager would make. Tests connect by address, so the certificate also
   * lists the addresses.
   */
  issue(certificate: CertificateSpec): Files {
    const authority = Authority.open(join(this.#folder, 'authority'), 'kvstore-authority');
    const addresses = Array.from({ length: ADDRESSES_MAX }, (_, i) => `${this.#network}.${i + 1}`);
    const { cert, key } = authority.issue({
      name: certificate.commonName,
      hosts: [...certificate.dnsNames, ...addresses],
    });
    return { 'ca.crt': authority.cert, 'tls.crt': cert, 'tls.key': key };
  }

  folderOf(claim: string): string {
    return join(this.#folder, 'claims', claim);
  }

  /**
   * Each start has another address, as in Kubernetes. `volumes` is keyed by name, and unlisted
   * volumes are empty.
   */
  start(
    { metadata, spec }: Pod,
    volumes: Readonly<Record<string, Volume>>,
    kubeconfig?: string,
  ): PodProcess {
    const { name = '', namespace = '' } = metadata!;
    const container = spec!.containers[0]!;
    const image = this.images.get(container.image!);
    if (image === undefined) throw new Error(`there is no image ${container.image}`);
    const address = container.ports ? this.#nextAddress() : `${this.#network}.254`;
    const own = join(this.#folder, 'pods', String(++this.#starts));
    const mounts = this.#mount(container, volumes, own, address);
    if (kubeconfig !== undefined) write(join(own, 'kubeconfig'), kubeconfig);
    const env: Record<string, string> = {
      ...(kubeconfig !== undefined && { KUBECONFIG: join(own, 'kubeconfig') }),
      ...(mounts.has('/data') && {
        KVSTORE_CONFIG: join(mounts.get('/etc/kvstore')!, 'kvstore.yaml'),
        KVSTORE_DATA_DIR: mounts.get('/data')!,
      }),
      NODE_OPTIONS: `--require ${join(this.#folder, 'resolver.cjs')}`,
      POD_NAMES: join(this.#folder, 'names', namespace),
      AWS_EC2_METADATA_DISABLED: 'true',
      ...variablesOf(container, name, mounts),
    };
    const localized = (words: readonly string[]) => [
      join(image, 'dist/cli/main.js'),
      ...words.map((word) => withFolders(word, mounts)),
    ];
    const args = container.args!;
    // Like the entry point of the image, this gives flags to Node.js. The manifests of 0.7.0 name a command by its path.
    const [first = '', ...rest] = args;
    const command = [first.replace(/^apps\/(\w+)\/dist\/main\.js$/, '$1'), ...rest];
    const child = spawn(process.execPath, first.startsWith('-') ? args : localized(command), {
      env,
    });
    const kvstore = async (words: readonly string[]) =>
      (await promisify(execFile)(process.execPath, localized(words), { env })).stdout;
    const started = new PodProcess(child, container, address, kvstore);
    for (const input of [child.stdout, child.stderr]) {
      createInterface({ input }).on('line', (line) => {
        this.output += `${name}: ${line}\n`;
        this.onLine?.(name, line, started);
      });
    }
    const record = join(env['POD_NAMES']!, `${spec!.hostname}.${spec!.subdomain}`);
    const records = [record, `${record}.${namespace}.svc`];
    for (const each of records) write(each, address);
    this.#running.add(started);
    child.once('exit', () => {
      this.#running.delete(started);
      for (const each of records) rmSync(each, { force: true });
    });
    return started;
  }

  async killAll(): Promise<void> {
    await Promise.all([...this.#running].map((pod) => pod.stop('SIGKILL')));
  }

  #nextAddress(): string {
    if (this.#addresses === ADDRESSES_MAX) throw new Error(`pods keep restarting\n${this.output}`);
    return `${this.#network}.${++this.#addresses}`;
  }

  /** Returns the folder of each mount path. In `kvstore.yaml` these replace the paths. */
  #mount(
    { volumeMounts = [] }: Container,
    volumes: Readonly<Record<string, Volume>>,
    own: string,
    address: string,
  ): ReadonlyMap<string, string> {
    const mounts = volumeMounts.map(({ name, mountPath }) => {
      const volume = volumes[name] ?? { files: {} };
      return 'claim' in volume
        ? { mountPath, folder: this.folderOf(volume.claim), files: {} }
        : { mountPath, folder: join(own, name), files: volume.files };
    });
    const folders = new Map(mounts.map(({ mountPath, folder }) => [mountPath, folder]));
    const localized = (config: string) =>
      withFolders(config.replaceAll('0.0.0.0', address), folders);
    for (const { folder, files } of mounts) {
      mkdirSync(folder, { recursive: true });
      for (const [file, text] of Object.entries(files)) {
        write(join(folder, file), file === 'kvstore.yaml' ? localized(text) : text);
      }
    }
    return folders;
  }
}

export class PodProcess {
  readonly address: string;
  /** Like `kubectl exec POD -- kvstore WORDS`. Resolves with the output. */
  readonly kvstore: (words: readonly string[]) => Promise<string>;
  readonly #child: ChildProcess;
  readonly #container: Container;

  constructor(
    child: ChildProcess,
    container: Container,
    address: string,
    kvstore: PodProcess['kvstore'],
  ) {
    this.address = address;
    this.kvstore = kvstore;
    this.#child = child;
    this.#container = container;
  }

  get hasExited(): boolean {
    return (this.#child.exitCode ?? this.#child.signalCode) !== null;
  }

  get hasFailed(): boolean {
    return Boolean(this.#child.exitCode);
  }

  portOf(name: string | number): number {
    return this.#container.ports!.find((port) => port.name === name)!.containerPort;
  }

  async passes(probe: 'startupProbe' | 'livenessProbe' | 'readinessProbe'): Promise<boolean> {
    if (this.#container[probe] === undefined) return !this.hasExited;
    const { path, port } = this.#container[probe].httpGet!;
    const url = `http://${this.address}:${this.portOf(port)}${path}`;
    const answer = await fetch(url, { signal: AbortSignal.timeout(10_000) }).catch(() => undefined);
    await answer?.body?.cancel();
    return answer?.status === 200;
  }

  async stop(signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    if (!this.hasExited && this.#child.kill(signal)) await once(this.#child, 'exit');
  }
}

function withFolders(text: string, mounts: ReadonlyMap<string, string>): string {
  if (mounts.size === 0) return text;
  const paths = new RegExp(`(?<=^|[ =])(${[...mounts.keys()].join('|')})\\b`, 'g');
  return text.replaceAll(paths, (path) => mounts.get(path)!);
}

function variablesOf(
  { env = [] }: Container,
  pod: string,
  mounts: ReadonlyMap<string, string>,
): Record<string, string> {
  const variables: Record<string, string> = {};
  for (const { name, value, valueFrom } of env) {
    const text = valueFrom?.fieldRef?.fieldPath === 'metadata.name' ? pod : value;
    if (text === undefined) throw new Error(`the source of ${name} is not supported`);
    variables[name] = withFolders(text, mounts).replaceAll(
      /\$\((\w+)\)/g,
      (_, other: string) => variables[other]!,
    );
  }
  return variables;
}

function write(path: string, text: string): void {
  mkdirSync(dirname(path), { recursive: true });
  writeFileSync(path, text);
}
