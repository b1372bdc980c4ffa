/** A store of real processes, each with a limit of open files, behind one interface for all layouts. */
import { mkdirSync } from 'node:fs';
import { join } from 'node:path';
import { eventually, freePort, needsLinux } from '@kvstore/testing';
import { Cluster, type Layout } from '../../support/cluster.ts';
import { Member } from '../../support/member.ts';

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

async function startNode(start: Start): Promise<LimitedStore> {
  const ports = { http: await freePort(), grpc: await freePort(), metrics: await freePort() };
  const node = await Member.start({ ...start, ports });
  let earlierLogs = '';
  return {
    rest: [node.rest],
    grpc: [node.grpc],
    processes: () =>
      node.isRunning ? [{ name: 'node', pid: node.pid, storageMetrics: node.metrics }] : [],
    async restart() {
      await node.kill();
      earlierLogs += node.output;
      await node.restart();
    },
    logs: () => earlierLogs + node.output,
    stop: () => node.stop(),
  };
}

async function startCluster(start: Start, layout: Layout): Promise<LimitedStore> {
  const cluster = await Cluster.start({ ...start, layout });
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
