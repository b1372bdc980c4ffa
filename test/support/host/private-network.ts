/**
 * Machines on the network 10.0.0.0/16, which has no external route. Each has its own namespaces for
 * the network and for mounts.
 */
import { mkdirSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { needsRootOnLinux } from '@kvstore/testing';
import { startProgram } from '../../etcd/programs/programs.ts';
import type { Program } from '../program.ts';

/** Starts a shell script on a machine. `stopPrograms` ends it, and the machine. */
export type Shell = (script: string) => Program;

const UNSHARE = ['unshare', '--net', '--mount', '--propagation=private'];

export class PrivateNetwork {
  readonly #folder: string;
  readonly #env: NodeJS.ProcessEnv;
  /** The first machine has the bridge. */
  #first: Shell | undefined;

  /** `hosts` is the content of /etc/hosts on all machines. */
  constructor(folder: string, env: NodeJS.ProcessEnv, hosts: string) {
    needsRootOnLinux();
    this.#folder = folder;
    this.#env = env;
    writeFileSync(join(folder, 'hosts'), hosts);
  }

  /** Scripts of the new machine start in the subfolder `name`. */
  async add(name: string, address = name): Promise<Shell> {
    const home = join(this.#folder, name);
    mkdirSync(home);
    const boot = 'mount --bind ../hosts /etc/hosts; echo $$ is up; exec cat';
    const holder = startProgram(home, [...UNSHARE, 'sh', '-ec', boot]);
    await holder.untilPrinted('is up');
    const pid = Number.parseInt(holder.output, 10);
    const enter = ['nsenter', `--target=${pid}`, '--net', '--mount', '--wd'];
    const shell: Shell = (script) =>
      startProgram(home, [...enter, 'bash', '--norc', '-ec', script], { env: this.#env });
    const plug =
      this.#first === undefined
        ? 'ip link add name lan address 02:00:00:00:00:01 type bridge'
        : `ip link add name to${pid} type veth peer name lan netns ${pid}; ip link set to${pid} master lan up`;
    this.#first ??= shell;
    await this.#first(plug).result();
    await shell(
      `ip address add ${address}/16 dev lan; ip link set lan up; ip link set lo up`,
    ).result();
    return shell;
  }
}
