/**
 * A cluster of three whose processes were all killed at once, while two clients were writing. No storage has the last
 * acknowledged writes on its disk, so only the logs have them. The third member was stopped earlier, and is behind.
 * The layout `services` has a JetStream archive of the log.
 */
import { cpSync, globSync, mkdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { join } from 'node:path';
import { DEFINITIONS_LEVEL } from '@kvstore/state-machine';
import { assert } from '@kvstore/std';
import { eventually } from '@kvstore/testing';
import { SystemState } from '../../../libs/model/state-machine/src/system-state.ts';
import { Cluster, type Layout } from '../../support/cluster.ts';
import { openStoppedStorage } from '../../support/stored/stopped-storage.ts';
import { temporaryDirectory } from '../../support/temporary-directory.ts';
import { Loops } from '../../support/workloads/loops.ts';
import type { ClientLibrary } from '../fixtures.ts';
import { backUp } from './backups.ts';
import { readEveryFeature, untilFeatureLevel, writeEveryFeature } from './every-feature.ts';
import { ADMIN, call } from './every-record.ts';
import { QUEUE } from './job-store.ts';

export const NODES = ['node-1', 'node-2', 'node-3'] as const;
export const JOBS = ['first', 'second', 'third'] as const;
/** The file in the archive that has the release's answers to `readEveryFeature`. */
export const ANSWERS_FILE = 'answers.json';

/** That many writes are acknowledged before the third member stops, and again before the kill. */
const WRITES = 40;

export interface KilledCluster {
  readonly timeMs: number;
  /** Absent at feature level 1, which has only plain keys, and no users or backups. */
  readonly lease?: number | undefined;
  /** The revision of each write that was acknowledged, by its key. The value is the key. */
  readonly acknowledged: Readonly<Record<string, number>>;
}

export interface ReleasedCluster {
  readonly supervisor: string;
  readonly level: number;
  readonly client?: ClientLibrary | undefined;
}

/** The variables of a cluster whose backups and audit files are in this folder. */
export function clusterSettings(folder: string, level: number): Record<string, string> {
  const audit = [{ type: 'file', path: join(folder, 'audit/audit.log') }];
  return {
    ...(level > 1 && {
      KVSTORE_BACKUP_FOLDER: join(folder, 'backups'),
      KVSTORE_MEMTABLE_SIZE: '1MB',
    }),
    ...(level >= DEFINITIONS_LEVEL && { KVSTORE_AUDIT_DESTINATIONS: JSON.stringify(audit) }),
  };
}

/** Makes `cluster`, `backups` and `audit` in the folder. */
export async function recordKilledCluster(
  { supervisor, level, client }: ReleasedCluster,
  layout: Layout,
  folder: string,
): Promise<KilledCluster> {
  const dataDir = join(folder, 'cluster');
  mkdirSync(join(folder, 'backups'));
  const cluster = await Cluster.start({
    dataDir,
    main: supervisor,
    layout,
    args: ['--no-restart'],
    env: clusterSettings(folder, level),
  });
  const [rest = ''] = cluster.http;
  let lease: number | undefined;
  if (level > 1) {
    await untilFeatureLevel(rest, level);
    lease = await writeEveryFeature(rest, level);
    await backUp(rest);
    const answers = await readEveryFeature(rest, level, lease);
    writeFileSync(join(folder, ANSWERS_FILE), JSON.stringify(answers));
  }
  if (client !== undefined) {
    await using kv = new client.KvClient(rest, { user: ADMIN, timeout: '60s' });
    for (const id of JOBS) await kv.queue<string>(QUEUE).add(id, { id });
  }

  const acknowledged = await killUnderWriters(cluster, level > 1 ? ADMIN : null);
  const timeMs = Date.now();
  removeRunFiles(dataDir);
  const newest = Math.max(...Object.values(acknowledged));
  const revisions = await revisionsOnDisk(dataDir);
  assert(Math.max(...revisions) < newest, `a storage has applied revision ${newest}`);
  assert(new Set(revisions).size > 1, 'all storages have stopped at one position');
  assert(layout === 'nodes' || hasArchivedWrites(dataDir), 'JetStream has no archive');
  return { timeMs, lease, acknowledged };
}

async function killUnderWriters(
  cluster: Cluster,
  login: typeof ADMIN | null,
): Promise<KilledCluster['acknowledged']> {
  const acknowledged: Record<string, number> = {};
  const gateways = cluster.http;
  const writers = new Loops(2, async (writer, turn) => {
    const key = `written/${writer}/${turn}`;
    const put = call(gateways[writer]!, `keys/${key}`, { method: 'PUT', body: key, login });
    const answer = await put.then((each) => each.json()).catch(() => ({}));
    const { version, revision } = answer as { version?: number; revision: number };
    if (version !== undefined) acknowledged[key] = revision;
  });
  const untilMoreWrites = (): Promise<void> => {
    const goal = Object.keys(acknowledged).length + WRITES;
    return eventually('writes are acknowledged', () => Object.keys(acknowledged).length >= goal);
  };

  await untilMoreWrites();
  const behind = new Set(['storage-3', 'consensus-3'].map((part) => cluster.processWith(part)));
  for (const name of behind) cluster.signal(name, 'SIGTERM');
  await eventually('the third member has stopped', () =>
    [...behind].every((name) => cluster.member(name).state === 'exited'),
  );
  await untilMoreWrites();
  const running = cluster.file.processes.filter(({ state }) => state === 'running');
  await writers.during(cluster.kill(...running.map(({ name }) => name)));
  await cluster.stop();
  return acknowledged;
}

/** Removes what each start writes again: the list of processes, their output, and the copy of their programs. */
export function removeRunFiles(dataDir: string): void {
  const patterns = ['logs', '{cluster,prometheus}.json*', 'cluster/{running,*.conf}'];
  for (const name of globSync(patterns, { cwd: dataDir })) {
    rmSync(join(dataDir, name), { recursive: true });
  }
}

/** The revision up to which each storage has its data on disk. Opening a storage may change it, so this reads copies. */
export async function revisionsOnDisk(dataDir: string): Promise<number[]> {
  const copies = temporaryDirectory();
  const revisions: number[] = [];
  try {
    for (const node of NODES) {
      const root = join(copies.path, node);
      cpSync(join(dataDir, node, 'storage'), join(root, 'storage'), { recursive: true });
      const store = await openStoppedStorage(root, `dev/g0/${node}`);
      revisions.push(SystemState.load(store).revision);
      await store.close();
    }
  } finally {
    copies.remove();
  }
  return revisions;
}

export function hasArchivedWrites(dataDir: string): boolean {
  const blocks = globSync(join(dataDir, 'nats-1/jetstream/*/streams/KV_LOG_*/msgs/*.blk'));
  return blocks.some((file) => readFileSync(file).includes('written/'));
}
