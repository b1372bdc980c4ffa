/** A store of real processes, each with a limit of open files, behind one interface for all layouts. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { crash } from '@kvstore/std';
import { eventually, freePort, needsLinux } from '@kvstore/testing';
import { Cluster, type Layout, LAYOUTS } from '../../support/cluster.ts';
import { Member, root } from '../../support/member.ts';

export interface LimitedStore {
  /** The URLs of the REST ports, and the addresses of the gRPC ports. */
  readonly rest: readonly string[];
  readonly grpc: readonly string[];
  /** The running processes. */
  processes(): readonly LimitedProcess[];
  /** Kills the process, and starts it again. */
  restart(name: string): Promise<void>;
  logs(): string;
  stop(): Promise<unknown>;
}

interface LimitedProcess {
  readonly name: string;
  readonly pid: number;
  /** The URL of its metrics, if the process has a storage. */
  readonly storageMetrics: string | undefined;
}

type Env = Readonly<Record<string, string>>;

interface Start {
  readonly dataDir: string;
  readonly env: Env;
  readonly launcher: readonly [string, string];
}

export function startLimited(layout: Layout | 'single', folder: string, limit: number, more: Env) {
  needsLinux();
  const backups = join(folder, 'backups');
  mkdirSync(backups);
  const env = { KVSTORE_MEMTABLE_SIZE: '1MB', KVSTORE_BACKUP_FOLDER: backups, ...more };
  const start = {
    dataDir: join(folder, 'data'),
    env,
    launcher: ['prlimit', `--nofile=${limit}`],
  } as const;
  return layout === 'single' ? startNode(start) : startCluster(start, layout);
}

async function startNode({ dataDir, env, launcher }: Start): Promise<LimitedStore> {
  const options = {
    dataDir,
    program: [...launcher, process.execPath, join(root, 'dist/standalone/main.js')],
    args: ['--http-port', String(await freePort()), '--grpc-port', String(await freePort())],
    env,
  } as const;
  let node = await Member.start(options);
  const nodes = [node];
  const running = new Set<Member>();
  const track = (started: Member): void => {
    running.add(started);
    started.exited().then(() => running.delete(started), crash);
  };
  track(node);
  return {
    rest: [node.rest],
    grpc: [node.grpc],
    processes: () =>
      [...running].map(({ pid, metrics }) => ({ name: 'node', pid, storageMetrics: metrics })),
    async restart() {
      await node.kill();
      node = await Member.start(options);
      nodes.push(node);
      track(node);
    },
    logs: () => nodes.map(({ output }) => output).join(''),
    stop: () => node.stop(),
  };
}

async function startCluster(start: Start, layout: Layout): Promise<LimitedStore> {
  const cluster = await Cluster.start({ ...start, args: LAYOUTS[layout] });
  return {
    rest: cluster.http,
    grpc: cluster.grpc,
    processes: () =>
      cluster.file.processes
        .filter(({ state }) => state === 'running')
        .map(({ name, pid, app, metrics }) => {
          const hasStorage = app === 'storage' || app === 'node';
          return { name, pid, storageMetrics: hasStorage ? (metrics as string) : undefined };
        }),
    async restart(name) {
      await cluster.kill(name);
      await eventually(`${name} runs again`, () => cluster.member(name).state === 'running');
    },
    logs: () => cluster.file.processes.map(({ name }) => `${name}:\n${cluster.log(name)}`).join(''),
    stop: () => cluster.stop(),
  };
}
