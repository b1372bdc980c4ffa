/**
 * The cluster of docs/reference/several-machines.md: what `kvstore configure` writes, started as the units of deploy/systemd do.
 * Each machine is a folder with a loopback address of its own. Linux answers on all of 127.0.0.0/8.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { freePort, needsNatsServer } from '@kvstore/testing';
import { CLI_MAIN } from '../command-line.ts';
import { Member, root } from '../member.ts';
import { Program } from '../program.ts';

const PROGRAM = '/opt/kvstore/node_modules/.bin/kvstore';
const PLACE = '/etc/kvstore/';
/** The services of a machine in each layout of `kvstore configure`. */
const SERVICES = { services: ['consensus', 'storage', 'gateway'], nodes: ['node'] } as const;

type Layout = keyof typeof SERVICES;

interface Ports {
  readonly nats: number;
  readonly route: number;
  readonly http: number;
}

export class Machines {
  readonly #folder: string;
  readonly #ports: Ports;
  readonly #services = new Map<string, readonly Member[]>();
  readonly #natsServers = new Map<string, Program>();

  private constructor(folder: string, ports: Ports) {
    this.#folder = folder;
    this.#ports = ports;
  }

  static async in(folder: string): Promise<Machines> {
    const ports = { nats: await freePort(), route: await freePort(), http: await freePort() };
    return new Machines(folder, ports);
  }

  /** The port flags of `kvstore configure` for a new cluster. */
  get portFlags(): readonly string[] {
    const { nats, route } = this.#ports;
    return ['--nats-port', String(nats), '--route-port', String(route)];
  }

  get httpPort(): number {
    return this.#ports.http;
  }

  /** The folder of a machine, or their common parent folder. */
  path(...names: readonly string[]): string {
    return join(this.#folder, 'machines', ...names);
  }

  kvstore(...words: readonly string[]): string {
    const { status, stdout, stderr } = spawnSync(process.execPath, [CLI_MAIN, ...words], {
      cwd: this.#folder,
      encoding: 'utf8',
    });
    expect([status, stderr]).toEqual([0, '']);
    return stdout;
  }

  /** Resolves when the nats-server listens. */
  async startNats(address: string): Promise<void> {
    const config = this.path(address, 'nats.conf');
    // Rewrite the paths, because the files are in a different folder in this test.
    writeFileSync(config, readFileSync(config, 'utf8').replaceAll(PLACE, `${this.path(address)}/`));
    const [program, ...words] = commandOf('kvstore-nats.service', '');
    expect(program).toBe('nats-server');
    const cwd = this.path(address, 'data');
    mkdirSync(cwd, { recursive: true });
    const server = new Program([needsNatsServer(), ...words], { cwd, env: {} });
    this.#natsServers.set(address, server);
    await server.untilPrinted('is ready');
  }

  async stopNats(address: string): Promise<void> {
    await this.#natsServers.get(address)!.stop();
  }

  startServices(address: string, layout: Layout = 'services'): readonly Member[] {
    const services = SERVICES[layout].map((app) => {
      const [program, ...args] = commandOf('kvstore@.service', app);
      expect(program).toBe(PROGRAM);
      return Member.launch({
        dataDir: this.path(address),
        program: [process.execPath, CLI_MAIN, ...args],
        address,
        ports: { http: this.#ports.http },
        // Any free link port will do, because the other nodes ask for it.
        env: app === 'node' ? { KVSTORE_LINK_PORT: '0' } : {},
      });
    });
    this.#services.set(address, services);
    return services;
  }

  /** Stops all services, like `systemctl stop` on every machine. */
  async stopAll(): Promise<void> {
    await Promise.all([...this.#services.values()].flat().map((service) => service.stop()));
    await Promise.all(this.#natsServers.values().map((server) => server.stop()));
  }

  async kill(...addresses: readonly string[]): Promise<void> {
    const services = addresses.flatMap((address) => this.#services.get(address) ?? []);
    const servers = addresses.flatMap((address) => this.#natsServers.get(address) ?? []);
    await Promise.all([...services, ...servers].map((each) => each.kill()));
  }
}

/** The command that systemd would run, with this machine's folders instead of the unit's. */
function commandOf(unit: string, instance: string): readonly string[] {
  const text = readFileSync(join(root, 'deploy/systemd', unit), 'utf8');
  const line = /^ExecStart=(.*)$/m.exec(text)?.[1] as string;
  return line.replaceAll('%i', instance).replace(PLACE, '../').split(' ');
}
