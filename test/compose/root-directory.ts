/**
 * A root directory with the programs of this machine in it, and the words that run a command there: what a container
 * or a step of an image's build sees. Linux, as root, in a mount namespace of its own, which takes the mounts with it.
 */
import { spawnSync } from 'node:child_process';
import {
  chmodSync,
  existsSync,
  lstatSync,
  mkdirSync,
  readlinkSync,
  realpathSync,
  statSync,
  symlinkSync,
  writeFileSync,
} from 'node:fs';
import { dirname, join } from 'node:path';
import { findExecutable, directoriesOf } from '../../apps/supervisor/src/processes/executables.ts';

const SYSTEM = [
  'bin',
  'sbin',
  'lib',
  'lib64',
  'usr',
  'dev',
  'sys',
  'etc/alternatives',
  'etc/ssl',
  'etc/ld.so.cache',
  'etc/nsswitch.conf',
];
const PROGRAMS = '/opt/programs';

/** The folder of an image that is mounted at /usr/local/bin, because /usr is this machine's and read-only. */
export const OWN_PROGRAMS = 'usr-local-bin';

/** The user that the Node.js images have beside root. */
export const NODE_USER = 1000;

export interface Command {
  readonly words: readonly string[];
  readonly user: number;
  readonly directory: string;
  readonly environment: Readonly<Record<string, string>>;
}

export function run(command: string, ...words: readonly string[]): string {
  const { status, stdout, stderr } = spawnSync(command, words, { encoding: 'utf8' });
  if (status === 0) return stdout;
  throw new Error(`${command} ${words.join(' ')}: ${stderr}`);
}

export class RootDirectory {
  readonly path: string;

  constructor(path: string) {
    this.path = path;
    for (const name of SYSTEM) this.#takeOver(name);
    mkdirSync(join(path, 'proc'));
    run('mount', '-t', 'proc', 'proc', join(path, 'proc'));
    mkdirSync(join(path, 'tmp'));
    chmodSync(join(path, 'tmp'), 0o1777);
    const users = [
      'root:x:0:0::/root:/bin/sh',
      `node:x:${NODE_USER}:${NODE_USER}::/home/node:/bin/sh`,
    ];
    this.write('/etc/passwd', users.join('\n'));
    this.write('/etc/group', `root:x:0:\nnode:x:${NODE_USER}:`);
    this.bind(process.execPath, `${PROGRAMS}/node`, 'ro');
    const npm = findExecutable('npm', directoriesOf(process.env['PATH']));
    if (npm === undefined) throw new Error('npm is not in PATH');
    this.bind(dirname(dirname(realpathSync(npm))), `${PROGRAMS}/npm-package`, 'ro');
    for (const name of ['npm', 'npx']) {
      const cli = `${PROGRAMS}/npm-package/bin/${name}-cli.js`;
      this.write(`${PROGRAMS}/${name}`, `#!/bin/sh\nexec node ${cli} "$@"\n`);
      chmodSync(join(path, PROGRAMS, name), 0o755);
    }
    this.bind(String(process.env['KVSTORE_NATS_BIN']), `${PROGRAMS}/nats-server`, 'ro');
  }

  write(path: string, text: string): void {
    mkdirSync(dirname(join(this.path, path)), { recursive: true });
    writeFileSync(join(this.path, path), text);
  }

  bind(source: string, path: string, mode: 'ro' | 'rw'): void {
    const target = join(this.path, path);
    if (statSync(source).isDirectory()) mkdirSync(target, { recursive: true });
    else if (!existsSync(target)) this.write(path, '');
    run('mount', '--bind', source, target);
    if (mode === 'ro') run('mount', '-o', 'remount,bind,ro', target);
  }

  /** The words that run the command in this directory; each program in them becomes the next one. */
  words({ words, user, directory, environment }: Command): readonly [string, ...string[]] {
    const variables = { PATH: `${PROGRAMS}:/usr/local/bin:/usr/bin:/bin`, ...environment };
    return [
      'chroot',
      this.path,
      'setpriv',
      `--reuid=${user}`,
      `--regid=${user}`,
      '--clear-groups',
      'env',
      '-i',
      `--chdir=${directory}`,
      ...Object.entries(variables).map(([name, value]) => `${name}=${value}`),
      ...words,
    ];
  }

  #takeOver(name: string): void {
    const own = join('/', name);
    if (!existsSync(own)) return;
    if (!lstatSync(own).isSymbolicLink()) this.bind(own, own, 'ro');
    else symlinkSync(readlinkSync(own), join(this.path, name));
  }
}
