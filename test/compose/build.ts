/**
 * `build.ts DIRECTORY` makes the image of the Dockerfile without Docker: carries out each instruction in a root
 * directory per stage, in place of the base image with this machine's programs. Leaves the last stage in
 * `DIRECTORY/image`, and what the image says about it in `DIRECTORY/image.json`.
 */
import { spawnSync } from 'node:child_process';
import {
  cpSync,
  existsSync,
  mkdirSync,
  readdirSync,
  readFileSync,
  statSync,
  writeFileSync,
} from 'node:fs';
import { homedir } from 'node:os';
import { basename, join, relative, resolve } from 'node:path';
import { isInContext } from './build-context.ts';
import type { Image } from './container.ts';
import { NODE_USER, OWN_PROGRAMS, RootDirectory } from './root-directory.ts';

const context = join(import.meta.dirname, '../..');
const directory = resolve(String(process.argv[2]));

const linesOf = (file: string): readonly string[] =>
  readFileSync(join(context, file), 'utf8')
    .replaceAll(/^#.*\n/gm, '')
    .replaceAll('\\\n', ' ')
    .split('\n')
    .filter((line) => line.trim() !== '');

class Stage {
  readonly #root: RootDirectory;
  /** What the base image has. */
  readonly #base: ReadonlySet<string>;
  #workingDirectory = '/';
  #user = 0;
  #entrypoint: readonly string[] = [];
  #command: readonly string[] = [];
  readonly #environment: Record<string, string> = {};

  constructor(path: string) {
    mkdirSync(path);
    this.#root = new RootDirectory(path);
    this.#connect();
    mkdirSync(join(path, OWN_PROGRAMS));
    this.#root.bind(join(path, OWN_PROGRAMS), '/usr/local/bin', 'rw');
    this.#base = new Set(readdirSync(path));
  }

  get image(): Image {
    return {
      entries: readdirSync(this.#root.path).filter((name) => !this.#base.has(name)),
      environment: this.#environment,
      user: this.#user,
      workingDirectory: this.#workingDirectory,
      entrypoint: this.#entrypoint,
      command: this.#command,
    };
  }

  carryOut(instruction: string, rest: string, stages: ReadonlyMap<string, Stage>): void {
    switch (instruction) {
      case 'WORKDIR':
        this.#workingDirectory = resolve(this.#workingDirectory, rest);
        mkdirSync(join(this.#root.path, this.#workingDirectory), { recursive: true });
        return;
      case 'ENV':
        for (const [name, value] of rest.split(' ').map((pair) => pair.split('='))) {
          this.#environment[String(name)] = String(value);
        }
        return;
      case 'EXPOSE':
        return;
      case 'USER':
        this.#user = { node: NODE_USER, root: 0 }[rest]!;
        return;
      case 'ENTRYPOINT':
        this.#entrypoint = JSON.parse(rest) as readonly string[];
        return;
      case 'CMD':
        this.#command = JSON.parse(rest) as readonly string[];
        return;
      case 'COPY':
        return this.#copy(rest, stages);
      case 'RUN':
        return this.#run(rest);
      default:
        throw new Error(`${instruction} is not known here`);
    }
  }

  /** Steps of a build reach the registry as this machine does. */
  #connect(): void {
    for (const path of ['/etc/resolv.conf', '/etc/hosts']) this.#root.bind(path, path, 'ro');
    mkdirSync(join(this.#root.path, 'root'));
    const settings = join(homedir(), '.npmrc');
    if (existsSync(settings)) this.#root.bind(settings, '/root/.npmrc', 'ro');
  }

  #copy(rest: string, stages: ReadonlyMap<string, Stage>): void {
    const [, from, source, target] = /^(?:--from=(\S+) )?(\S+) (\S+)$/.exec(rest) ?? [];
    if (source === undefined || target === undefined) throw new Error(`COPY ${rest}`);
    const stage = from === undefined ? undefined : stages.get(from)!.#root.path;
    const path = join(stage ?? context, source);
    const place = resolve(this.#workingDirectory, target);
    const isInto = target.endsWith('/') && !statSync(path).isDirectory();
    cpSync(path, join(this.#root.path, place, isInto ? basename(path) : ''), {
      recursive: true,
      verbatimSymlinks: true,
      filter: (each) => stage !== undefined || isInContext(relative(context, each)),
    });
  }

  #run(line: string): void {
    const [program, ...words] = this.#root.words({
      words: ['sh', '-c', line],
      user: this.#user,
      directory: this.#workingDirectory,
      environment: { ...npmEnvironment(), ...this.#environment, HOME: '/root' },
    });
    const { status, stdout, stderr } = spawnSync(program, words, { encoding: 'utf8' });
    if (status !== 0) throw new Error(`RUN ${line}\nended with ${status}: ${stdout}${stderr}`);
  }
}

/** How npm is told about a proxy, a registry or a certificate by variables. */
const npmEnvironment = (): Record<string, string> =>
  Object.fromEntries(
    Object.entries(process.env).flatMap(([name, value]) =>
      /_proxy$|^NODE_EXTRA_CA_CERTS$/i.test(name) ? [[name, String(value)]] : [],
    ),
  );

const stages = new Map<string, Stage>();
let stage: Stage | undefined;
for (const line of linesOf('Dockerfile')) {
  const [, instruction, rest] = /^(\w+)\s+(.*)$/.exec(line.trim()) ?? [];
  if (instruction === undefined || rest === undefined) throw new Error(`no instruction: ${line}`);
  if (instruction === 'FROM') {
    const name = / AS (\w+)$/.exec(rest)?.[1] ?? 'image';
    stage = new Stage(join(directory, name));
    stages.set(name, stage);
  } else stage!.carryOut(instruction, rest, stages);
}
writeFileSync(join(directory, 'image.json'), JSON.stringify(stage!.image));
