/** One container: a root directory, a network address, volumes, a user, and health checks. */
import { type ChildProcess, spawn } from 'node:child_process';
import { chmodSync, chownSync, existsSync, mkdirSync, readdirSync, statSync } from 'node:fs';
import { join } from 'node:path';
import { OWN_PROGRAMS, RootDirectory, run } from './root-directory.ts';

export interface Image {
  /** What it has in its root directory beside the base image. */
  readonly entries: readonly string[];
  readonly environment: Readonly<Record<string, string>>;
  readonly user: number;
  readonly workingDirectory: string;
  readonly entrypoint: readonly string[];
  readonly command: readonly string[];
}

export interface Volume {
  readonly source: string;
  readonly path: string;
  readonly mode: 'ro' | 'rw';
}

export interface ContainerOptions {
  readonly name: string;
  readonly image: Image;
  /** Where the image's entries are. */
  readonly files: string;
  readonly address: string;
  /** The text of /etc/hosts. */
  readonly hosts: string;
  readonly command: readonly string[] | undefined;
  readonly environment: Readonly<Record<string, string>>;
  readonly volumes: readonly Volume[];
  /** An empty directory. */
  readonly directory: string;
}

export class Container {
  readonly #options: ContainerOptions;
  readonly #root: RootDirectory;
  readonly #process: ChildProcess;
  #output = '';
  /** The exit code of its program; null when a signal ended it. */
  readonly exited: Promise<number | null>;

  constructor(options: ContainerOptions) {
    this.#options = options;
    const { image, directory, hosts, volumes, command } = options;
    run('mount', '-t', 'tmpfs', '-o', 'mode=755', 'tmpfs', directory);
    this.#root = new RootDirectory(directory);
    this.#root.write('/etc/hosts', hosts);
    this.#root.bind(join(options.files, OWN_PROGRAMS), '/usr/local/bin', 'ro');
    for (const entry of image.entries) this.#unpack(entry);
    for (const volume of volumes) this.#mount(volume);
    this.#connect();
    this.#process = this.#spawn([...image.entrypoint, ...(command ?? image.command)]);
    this.exited = this.#collect(this.#process, (text) => (this.#output += text));
  }

  get output(): string {
    return this.#output;
  }

  /** Runs a command in it, as a health check does. */
  async execute(words: readonly string[]): Promise<{ code: number | null; output: string }> {
    let output = '';
    const code = await this.#collect(this.#spawn(words), (text) => (output += text));
    return { code, output };
  }

  stop(): void {
    this.#process.kill('SIGTERM');
  }

  /** Directories that the image has empty keep owner and rights; the rest only root could change. */
  #unpack(entry: string): void {
    const source = join(this.#options.files, entry);
    if (readdirSync(source).length > 0) return this.#root.bind(source, entry, 'ro');
    mkdirSync(join(this.#root.path, entry));
    copyRights(source, join(this.#root.path, entry));
  }

  /** As Docker does it, an empty volume takes over the owner and the rights of the image's directory. */
  #mount({ source, path, mode }: Volume): void {
    const own = join(this.#root.path, path);
    const isEmpty = statSync(source).isDirectory() && readdirSync(source).length === 0;
    if (isEmpty && existsSync(own)) copyRights(own, source);
    this.#root.bind(source, path, mode);
  }

  #connect(): void {
    const { name, address } = this.#options;
    run('ip', 'netns', 'add', name);
    run('ip', 'link', 'add', `v-${name}`, 'type', 'veth', 'peer', 'name', 'eth0', 'netns', name);
    run('ip', 'link', 'set', `v-${name}`, 'master', 'bridge', 'up');
    run('ip', '-n', name, 'address', 'add', `${address}/24`, 'dev', 'eth0');
    for (const device of ['lo', 'eth0']) run('ip', '-n', name, 'link', 'set', device, 'up');
  }

  #spawn(words: readonly string[]): ChildProcess {
    const { name, image, environment } = this.#options;
    const inside = this.#root.words({
      words,
      user: image.user,
      directory: image.workingDirectory,
      environment: { ...image.environment, ...environment },
    });
    return spawn('ip', ['netns', 'exec', name, ...inside], { stdio: ['ignore', 'pipe', 'pipe'] });
  }

  #collect(child: ChildProcess, take: (text: string) => void): Promise<number | null> {
    for (const stream of [child.stdout, child.stderr]) {
      stream?.on('data', (chunk: Buffer) => take(chunk.toString()));
    }
    return new Promise((resolve, reject) => {
      child.once('close', resolve).once('error', reject);
    });
  }
}

function copyRights(from: string, to: string): void {
  const { uid, gid, mode } = statSync(from);
  chownSync(to, uid, gid);
  chmodSync(to, mode);
}
