/** A copy of the checkout in which a test runs `docker compose`. A developer's own `.env` and override file stay out of it. */
import { type ChildProcessWithoutNullStreams, execFileSync, spawnSync } from 'node:child_process';
import { appendFileSync, cpSync, existsSync, mkdirSync, readdirSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { freePort, needs } from '@kvstore/testing';
import { root } from '../support/member.ts';
import { codeOf } from '../support/quick-start.ts';
import { temporaryDirectory } from '../support/temporary-directory.ts';
import { type Engine, type Outcome, uniqueName, until } from './engine.ts';

interface Container {
  readonly ID: string;
  readonly Service: string;
  readonly State: string;
  readonly Health: string;
  readonly ExitCode: number;
}

interface Answer {
  /** 0 if there was no answer. */
  readonly status: number;
  readonly body: string;
}

export const KEYS = 'http://127.0.0.1:8080/api/v1/keys';
const DEFAULT_PORTS = { HTTP: 8080, GRPC: 9090, METRICS: 2112 };
const GATEWAY_PREFIXES = ['KVSTORE', 'KVSTORE_GATEWAY_2', 'KVSTORE_GATEWAY_3'];
/** No build reads these folders. */
const NOT_COPIED = ['test', 'bench'];
const KEPT_BY_GIT = ['.env', 'compose-backups'];

export class Project {
  readonly name: string;
  readonly #engine: Engine;
  readonly #folder = temporaryDirectory();
  /** Maps each default port to the port that is published instead. */
  readonly #ports = new Map<number, number>();
  /** Exported to every command, so that `.env` is left to the test. */
  readonly #shell: Record<string, string> = {};

  private constructor(engine: Engine, name: string) {
    this.#engine = engine;
    this.name = name;
    mkdirSync(this.path);
  }

  /** A project with its own name, image tag and ports, so it may run beside a developer's cluster. */
  static async isolated(engine: Engine): Promise<Project> {
    const project = new Project(engine, uniqueName());
    project.#shell['KVSTORE_IMAGE'] = project.name;
    for (const [i, prefix] of GATEWAY_PREFIXES.entries()) {
      for (const [protocol, first] of Object.entries(DEFAULT_PORTS)) {
        const port = await freePort();
        project.#ports.set(first + i, port);
        project.#shell[`${prefix}_${protocol}_PORT`] = String(port);
      }
    }
    project.pull();
    return project;
  }

  /** Needs `usePrivateEngine()`. Has the files of `commit`, or else those of the working tree. */
  static withDefaultNames(engine: Engine, commit?: string): Project {
    if (commit !== undefined) {
      const isKnown = spawnSync('git', ['cat-file', '-e', commit], { cwd: root }).status === 0;
      needs(isKnown, `the commit ${commit} in the clone`);
    }
    const project = new Project(engine, 'kvstore');
    if (commit === undefined) project.pull();
    else {
      const unpack = 'git archive "$0" | tar -x -C "$1"';
      execFileSync('sh', ['-c', unpack, commit, project.path], { cwd: root });
    }
    return project;
  }

  /** Compose names a project after its folder. */
  get path(): string {
    return join(this.#folder.path, this.name);
  }

  /** Replaces the files by those of the working tree, as `git pull` does. */
  pull(): void {
    for (const name of readdirSync(this.path)) {
      if (!KEPT_BY_GIT.includes(name)) rmSync(join(this.path, name), { recursive: true });
    }
    const list = ['ls-files', '-z', '--cached', '--others', '--exclude-standard'];
    const excluded = [...NOT_COPIED, 'docker-compose.override.yml'].map((path) => `:!${path}`);
    const files = execFileSync('git', [...list, ...excluded], { cwd: root, encoding: 'utf8' });
    for (const file of files.split('\0')) {
      const source = join(root, file);
      if (file !== '' && existsSync(source)) cpSync(source, join(this.path, file));
    }
  }

  /** Appends lines to `.env`. */
  set(...settings: readonly string[]): void {
    appendFileSync(join(this.path, '.env'), `${settings.join('\n')}\n`);
  }

  /** The port that this project publishes in place of a default one. */
  port(byDefault: number): number {
    return this.#ports.get(byDefault) ?? byDefault;
  }

  /** Runs `docker compose`, and resolves with its standard output. Rejects if it fails. */
  compose(...words: readonly string[]): Promise<string> {
    return this.#engine.output(['docker', 'compose', ...words], this.#options());
  }

  /** Runs `docker compose`, which may fail. */
  tryCompose(...words: readonly string[]): Promise<Outcome> {
    return this.#engine.run(['docker', 'compose', ...words], this.#options());
  }

  /** `docker compose up --detach --wait`. An error includes the last lines of the logs. */
  async up(): Promise<void> {
    const { code, stderr } = await this.tryCompose('up', '--detach', '--wait');
    if (code === 0) return;
    const services = Object.keys(await this.containers());
    throw new Error(`${stderr}\n${await this.compose('logs', '--tail=10', ...services)}`);
  }

  /** Starts `docker compose up` in the foreground. SIGINT stops the cluster, as Ctrl-C does. */
  upInForeground(): ChildProcessWithoutNullStreams {
    return this.#engine.spawn(['docker', 'compose', 'up'], this.#options());
  }

  /** Runs shell commands with this project's ports in place of the defaults. Rejects at the first that fails. */
  shell(commands: string): Promise<string> {
    const own = commands.replaceAll(
      /(?<=127\.0\.0\.1:)\d+/g,
      (port) => `${this.port(Number(port))}`,
    );
    return this.#engine.output(['bash', '-ec', own], this.#options());
  }

  /** Runs the commands below a heading of the manual. */
  follow(page: string, heading: string): Promise<string> {
    return this.shell(codeOf(page, heading, 'sh'));
  }

  /** `url` uses a default port, which is replaced with this project's. */
  async request(url: string, ...curlOptions: readonly string[]): Promise<Answer> {
    const own = new URL(url);
    own.port = String(this.port(Number(own.port)));
    const curl = ['curl', '-s', '--max-time', '30', '--write-out', '\n%{http_code}'];
    const { stdout } = await this.#engine.run([...curl, ...curlOptions, own.href], this.#options());
    const end = stdout.lastIndexOf('\n');
    return { status: Number(stdout.slice(end + 1)), body: stdout.slice(0, end) };
  }

  async put(key: string, value: string): Promise<void> {
    const put = ['-X', 'PUT', '-H', 'content-type: text/plain', '-d', value];
    const { status, body } = await this.#retried(`${KEYS}/${key}`, ...put);
    if (status !== 200 && status !== 201) throw new Error(`put ${key}: ${status} ${body}`);
  }

  async get(key: string): Promise<string> {
    return (await this.#retried(`${KEYS}/${key}`)).body;
  }

  untilReady(): Promise<void> {
    const isReady = async () => (await this.request('http://127.0.0.1:2112/readyz')).status === 200;
    return until('the gateway is ready', isReady);
  }

  /** Returns the containers by service name, including stopped ones. */
  async containers(): Promise<Readonly<Record<string, Container>>> {
    const lines = (await this.compose('ps', '--all', '--format=json')).match(/.+/g) ?? [];
    const containers = lines.map((line) => JSON.parse(line) as Container);
    return Object.fromEntries(containers.map((each) => [each.Service, each]));
  }

  /** A container that Compose has replaced has another id. */
  async containerIds(): Promise<readonly string[]> {
    return Object.values(await this.containers())
      .map(({ ID }) => ID)
      .sort();
  }

  /** Runs a shell command as root, with a volume of this project as its working directory. */
  async inVolume(volume: string, command: string): Promise<void> {
    const options = [
      '--rm',
      '--user=0',
      `--volume=${this.name}_${volume}:/volume`,
      '--workdir=/volume',
    ];
    await this.#engine.docker('run', ...options, '--entrypoint=sh', this.name, '-c', command);
  }

  /** The containers that use the volumes have to be removed first. */
  async removeVolumes(...volumes: readonly string[]): Promise<void> {
    await this.#engine.docker('volume', 'rm', ...volumes.map((each) => `${this.name}_${each}`));
  }

  /** Removes the containers, volumes, image and files. */
  async remove(): Promise<void> {
    try {
      await this.compose('--profile=*', 'down', '--volumes', '--remove-orphans', '--timeout=0');
      // The backups belong to the containers' user.
      const asRoot = ['--rm', '--user=0', `--volume=${this.path}:/checkout`, '--entrypoint=rm'];
      await this.#engine.run([
        'docker',
        'run',
        ...asRoot,
        this.name,
        '-rf',
        '/checkout/compose-backups',
      ]);
      await this.#engine.run(['docker', 'image', 'rm', this.name]);
    } finally {
      this.#folder.remove();
    }
  }

  /** Repeats a request that may be retried, as clients do: a busy machine causes elections. */
  async #retried(url: string, ...curlOptions: readonly string[]): Promise<Answer> {
    let answer: Answer = { status: 0, body: '' };
    await until(`${url} is served`, async () => {
      answer = await this.request(url, ...curlOptions);
      return answer.status !== 503 && answer.status !== 504;
    });
    return answer;
  }

  #options() {
    return { cwd: this.path, env: this.#shell };
  }
}
