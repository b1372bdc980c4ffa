/**
 * The cluster of docs/reference/several-machines.md: what `kvstore configure` writes, started as the units of deploy/systemd do.
 * Each machine is a folder with a loopback address of its own. Linux answers on all of 127.0.0.0/8.
 */
import { spawnSync } from 'node:child_process';
import { mkdirSync, openSync, readFileSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, needsNatsServer } from '@kvstore/testing';
import { planPorts } from '../../../apps/supervisor/src/cluster/port-plan.ts';
import { CLI_MAIN } from '../command-line.ts';
import { root } from '../member.ts';
import { Program } from '../program.ts';

const PROGRAM = '/opt/kvstore/node_modules/.bin/kvstore';
const PLACE = '/etc/kvstore/';
/** The services of a machine in each layout of `kvstore configure`. */
const SERVICES = { services: ['consensus', 'storage', 'gateway'], nodes: ['node'] } as const;

type Layout = keyof typeof SERVICES;
type App = 'nats' | (typeof SERVICES)[Layout][number];

interface Ports {
  readonly nats: number;
  readonly route: number;
  readonly http: number;
}

export class Machines {
  readonly #folder: string;
  readonly #ports: Ports;
  readonly #running = new Map<string, Program>();

  private constructor(folder: string, ports: Ports) {
    this.#folder = folder;
    this.#ports = ports;
  }

  static async in(folder: string): Promise<Machines> {
    const free = { httpPort: 0, grpcPort: 0, metricsPort: 0, natsPort: 0, host: '127.0.0.1' };
    const { gateways, nats } = await planPorts({ ...free, gateways: [1], nodes: 1, nats: 2 });
    const [gateway, server] = [gateways[0]!, nats[0]!];
    const ports = { nats: server.client, route: server.route as number, http: gateway.http };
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
    const log = this.path(address, 'nats.log');
    const starts = (): number => readFileSync(log, 'utf8').split('is ready').length;
    writeFileSync(log, '', { flag: 'a' });
    const before = starts();
    this.#start(address, 'nats');
    await eventually('the nats-server listens', () => starts() > before);
  }

  startServices(address: string, layout: Layout = 'services'): void {
    for (const app of SERVICES[layout]) this.#start(address, app);
  }

  async stop(address: string, app: App, signal: NodeJS.Signals = 'SIGTERM'): Promise<void> {
    await this.#running.get(`${address} ${app}`)!.stop(signal);
  }

  /** Stops all services, like `systemctl stop` on every machine. */
  async stopAll(): Promise<void> {
    const all = [...this.#running.keys()].map((name) => name.split(' ') as [string, App]);
    const isNats = ([, app]: readonly [string, App]): boolean => app === 'nats';
    await Promise.all(all.filter((each) => !isNats(each)).map((each) => this.stop(...each)));
    await Promise.all(all.filter(isNats).map((each) => this.stop(...each)));
  }

  /** Kills the processes of one machine, or of all machines if `address` is omitted. */
  async kill(address?: string): Promise<void> {
    const names = [...this.#running.keys()].map((name) => name.split(' ') as [string, App]);
    const chosen = names.filter(([of]) => address === undefined || of === address);
    await Promise.all(chosen.map(([of, app]) => this.stop(of, app, 'SIGKILL')));
  }

  #start(address: string, app: App): void {
    const machine = this.path(address);
    const data = join(machine, 'data');
    mkdirSync(data, { recursive: true });
    const log = openSync(join(machine, `${app}.log`), 'a');
    const isNats = app === 'nats';
    const [program, ...words] = isNats
      ? commandOf('kvstore-nats.service', '')
      : commandOf('kvstore@.service', app);
    expect(program).toBe(isNats ? 'nats-server' : PROGRAM);
    const own = isNats ? [needsNatsServer()] : [process.execPath, CLI_MAIN];
    const child = new Program([...own, ...words], {
      cwd: isNats ? data : machine,
      env: {
        KVSTORE_DATA_DIR: data,
        KVSTORE_HOST: address,
        KVSTORE_HTTP_PORT: String(this.#ports.http),
        KVSTORE_GRPC_PORT: '0',
        KVSTORE_METRICS_PORT: '0',
        // Any free link port will do, because the other nodes ask for it.
        ...(app === 'node' && { KVSTORE_LINK_PORT: '0' }),
      },
      stdio: ['ignore', log, log],
    });
    this.#running.set(`${address} ${app}`, child);
  }
}

/** The command that systemd would run, with this machine's folders instead of the unit's. */
function commandOf(unit: string, instance: string): readonly string[] {
  const text = readFileSync(join(root, 'deploy/systemd', unit), 'utf8');
  const line = /^ExecStart=(.*)$/m.exec(text)?.[1] as string;
  return line.replaceAll('%i', instance).replace(PLACE, '../').split(' ');
}
