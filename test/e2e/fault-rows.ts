/**
 * What an operator sees of each fault: the first line of a log that tells it, and the metric. `faults.verify.test.ts` brings
 * every one about on a real cluster; docs/operate/faults.md is generated from the same rows.
 *
 * In a line, a word in capitals stands for what differs, and … for more text.
 */
import { spawnSync } from 'node:child_process';
import { once } from 'node:events';
import { cpSync, readdirSync, readFileSync, rmSync, writeFileSync } from 'node:fs';
import { connect, type Socket } from 'node:net';
import { join } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import { eventually } from '@kvstore/testing';
import { changeStored } from '../support/changed-value.ts';
import type { ClusterProcess } from '../support/cluster-process.ts';

export interface Struck {
  /** Where the line has to appear: one of these processes, or the terminal of `npm run cluster`. */
  readonly logs: readonly string[] | 'terminal';
  readonly isMeasured: () => Promise<boolean>;
  readonly mend?: () => Promise<unknown>;
}

export interface FaultRow {
  readonly fault: string;
  /** Whose log it is, for the page. */
  readonly log: string;
  readonly line: string;
  readonly metric: string;
  readonly strike: (cluster: ClusterProcess) => Promise<Struck>;
}

const TERMINAL = 'terminal of `npm run cluster`';
const KILLED =
  'PROCESS ended (SIGKILL); it is started again: a command killed it, or the system when memory ran out (see dmesg)';
const SILENT = 'kvstore_raft_member_silent';
const HOUR_MS = 3_600_000;
/** Longer than a process may stand still unnoticed. */
const STALL_MS = 3_000;
const FILES_MAX = 120;

export const faultRows: readonly FaultRow[] = [
  {
    fault: 'the consensus of the leader is killed',
    log: 'consensus of the others',
    line: 'NODE leads after NODE',
    metric: '`kvstore_leader_elections_total` grows',
    strike: async (cluster) => {
      const { leader, others } = await roles(cluster);
      cluster.signal(leader, 'SIGKILL');
      return { logs: others, isMeasured: () => oneLeads(cluster, others) };
    },
  },
  ...(['consensus', 'storage', 'gateway'] as const).map((app) => ({
    fault: `a ${app} is killed`,
    log: TERMINAL,
    line: KILLED,
    metric: '`process_start_time_seconds` changes',
    strike: async (cluster: ClusterProcess) => killed(cluster, [await oldest(cluster, app)]),
  })),
  {
    fault: 'every consensus and storage is killed',
    log: TERMINAL,
    line: KILLED,
    metric: '`process_start_time_seconds` changes',
    strike: (cluster) => killed(cluster, cluster.names('consensus', 'storage')),
  },
  {
    fault: 'every process is killed',
    log: TERMINAL,
    line: KILLED,
    metric: '`process_start_time_seconds` changes',
    strike: async (cluster) => {
      const nats = cluster.names('nats').map((name) => cluster.member(name).pid);
      const services = await killed(cluster, cluster.names('consensus', 'storage', 'gateway'));
      for (const pid of nats) process.kill(pid, 'SIGKILL');
      return services;
    },
  },
  {
    fault: 'every nats-server is killed',
    log: 'every process',
    line: 'NATS: disconnected from ADDRESS',
    metric: '`kvstore_bus_reconnects_total` grows',
    strike: async (cluster) => {
      const names = cluster.names('consensus', 'storage', 'gateway');
      const before = await sum(cluster, names, 'kvstore_bus_reconnects_total');
      for (const name of cluster.names('nats')) cluster.signal(name, 'SIGKILL');
      return {
        logs: names,
        isMeasured: async () =>
          (await sum(cluster, names, 'kvstore_bus_reconnects_total')) > before,
      };
    },
  },
  {
    fault: 'one of several nats-servers is killed',
    log: 'the processes that it served',
    line: 'NATS: disconnected from ADDRESS',
    metric: '`kvstore_bus_reconnects_total` grows',
    strike: async (cluster) => {
      const names = cluster.names('consensus', 'storage', 'gateway');
      const before = await sum(cluster, names, 'kvstore_bus_reconnects_total');
      // One after the other: the first may serve no process.
      for (const name of cluster.names('nats')) await killedAndBack(cluster, name);
      return {
        logs: names,
        isMeasured: async () =>
          (await sum(cluster, names, 'kvstore_bus_reconnects_total')) > before,
      };
    },
  },
  {
    fault: 'every nats-server hangs',
    log: 'every process',
    line: 'NATS: disconnected from ADDRESS',
    metric: '`kvstore_bus_connected` is 0',
    strike: async (cluster) => ({
      logs: cluster.names('consensus'),
      mend: hang(cluster, cluster.names('nats')),
      isMeasured: async () =>
        (await sum(cluster, ['consensus-1'], 'kvstore_bus_connected', 'lane="control"')) === 0,
    }),
  },
  {
    fault: 'the consensus of the leader hangs',
    log: 'consensus of the others',
    line: 'NODE leads after NODE',
    metric: '`kvstore_leader_elections_total` grows',
    strike: async (cluster) => {
      const { leader, others } = await roles(cluster);
      const mend = hang(cluster, [leader]);
      return { logs: others, mend, isMeasured: () => oneLeads(cluster, others) };
    },
  },
  {
    fault: 'the consensus of a follower hangs, has ended for good, or cannot be reached',
    log: 'consensus of the leader',
    line: 'no answer from the consensus of NODE for N s',
    metric: `\`${SILENT}\` is 1`,
    strike: async (cluster) => {
      const { leader, others } = await roles(cluster);
      const mend = hang(cluster, others.slice(0, 1));
      return { logs: [leader], mend, isMeasured: () => isSilent(cluster, leader, 'consensus') };
    },
  },
  {
    fault: 'a storage hangs, has ended for good, or cannot be reached',
    log: 'consensus of the leader',
    line: 'no answer from the storage of NODE for N s',
    metric: `\`${SILENT}\` is 1`,
    strike: async (cluster) => {
      const { leader } = await roles(cluster);
      const mend = hang(cluster, cluster.names('storage').slice(0, 1));
      return { logs: [leader], mend, isMeasured: () => isSilent(cluster, leader, 'storage') };
    },
  },
  {
    fault: 'both processes of a follower hang, or its machine is cut off',
    log: 'consensus of the leader',
    line: 'no answer from the consensus of NODE for N s',
    metric: `\`${SILENT}\` is 1`,
    strike: async (cluster) => {
      const { leader, others } = await roles(cluster);
      const mend = hang(cluster, partsOf(others[0] as string));
      return { logs: [leader], mend, isMeasured: () => isSilent(cluster, leader, 'storage') };
    },
  },
  {
    fault: 'a process went on after it was paused or had no CPU time',
    log: 'the process itself',
    line: 'this process was stalled for N s',
    metric: '`nodejs_eventloop_delay_seconds{quantile="1"}` is above 2',
    strike: async (cluster) => {
      const goOn = hang(cluster, ['gateway-1']);
      await pause(STALL_MS);
      await goOn();
      return {
        logs: ['gateway-1'],
        isMeasured: async () => {
          const name = 'nodejs_eventloop_delay_seconds';
          return (await sum(cluster, ['gateway-1'], name, 'quantile="1"')) > 2;
        },
      };
    },
  },
  {
    fault: 'two of three members have ended',
    log: 'consensus that is left',
    line: 'the majority is lost: no answer from NODES',
    metric: '`kvstore_raft_majority_lost` is 1',
    strike: async (cluster) => {
      const [left = '', ...ended] = cluster.names('consensus');
      await stopped(cluster, ended);
      return {
        logs: [left],
        isMeasured: async () => (await sum(cluster, [left], 'kvstore_raft_majority_lost')) === 1,
        mend: () => cluster.startAgain(...ended),
      };
    },
  },
  {
    fault: 'leadership is transferred',
    log: 'every consensus',
    line: 'NODE leads after NODE',
    metric: '`kvstore_raft_is_leader` is 1 on another node',
    strike: async (cluster) => {
      const { others } = await roles(cluster);
      await command(cluster, 'transfer', nodeOf(cluster, others[0] as string));
      return { logs: others, isMeasured: () => oneLeads(cluster, others) };
    },
  },
  {
    fault: 'a member is added',
    log: 'every consensus',
    line: 'NODE was added to the members: it votes when it has caught up',
    metric: '`kvstore_raft_members` grows',
    strike: async (cluster) => {
      const { leader } = await roles(cluster);
      await command(cluster, 'add');
      return { logs: [leader], isMeasured: () => haveVoters(cluster, 4) };
    },
  },
  {
    fault: 'a member is removed, here the leader',
    log: 'every consensus',
    line: 'NODE was removed from the members',
    metric: '`kvstore_raft_members` falls',
    strike: async (cluster) => {
      await leadElsewhere(cluster);
      const { leader, others } = await roles(cluster);
      await command(cluster, 'remove', nodeOf(cluster, leader));
      return { logs: others, isMeasured: () => haveVoters(cluster, 3) };
    },
  },
  {
    fault: 'the data directory of a member is lost',
    log: 'its consensus',
    line: 'the data directory of NODE is new, but NODE knows a cluster in which another disk had this name, or it was removed: this member does not take part',
    metric: `\`${SILENT}\` is 1`,
    strike: async (cluster) => {
      const { leader, others } = await roles(cluster);
      const [lost = ''] = others;
      const parts = partsOf(lost);
      await stopped(cluster, parts);
      const node = nodeOf(cluster, lost);
      rmSync(join(cluster.dataDir, node), { recursive: true });
      await cluster.startAgain(...parts);
      return {
        logs: [lost],
        isMeasured: () => isSilent(cluster, leader, 'consensus'),
        mend: () => command(cluster, 'replace', node),
      };
    },
  },
  {
    fault: 'the data directory of a storage is lost',
    log: 'the storage',
    line: 'the data directory of this storage is new',
    metric: '`kvstore_storage_pulls_total` grows',
    strike: async (cluster) => {
      const [storage = ''] = cluster.names('storage');
      await stopped(cluster, [storage]);
      rmSync(join(cluster.dataDir, nodeOf(cluster, storage), 'storage'), { recursive: true });
      await cluster.startAgain(storage);
      return {
        logs: [storage],
        isMeasured: async () => (await sum(cluster, [storage], 'kvstore_storage_pulls_total')) > 0,
      };
    },
  },
  {
    fault: 'the log of a member is damaged',
    log: 'its consensus',
    line: 'the log is damaged in FILE at byte N, …',
    metric: '`kvstore_raft_log_repairs_total` is 1',
    strike: async (cluster) => {
      const { others } = await roles(cluster);
      const [name = ''] = others;
      await stopped(cluster, [name]);
      const log = join(cluster.dataDir, nodeOf(cluster, name), 'consensus/g0/log');
      const [first = ''] = readdirSync(log)
        .filter((file) => file.endsWith('.log'))
        .toSorted();
      damage(join(log, first), 4096 + 60);
      await cluster.startAgain(name);
      return { logs: [name], isMeasured: () => wasRepaired(cluster, name) };
    },
  },
  {
    fault: 'the data of a storage is damaged',
    log: 'the storage',
    line: "the data of NODE is damaged or not the leader's: it is rebuilt",
    metric: '`kvstore_storage_fences_total` grows',
    strike: async (cluster) => {
      const [name = ''] = cluster.names('storage');
      await stopped(cluster, [name]);
      const manifest = join(cluster.dataDir, nodeOf(cluster, name), 'storage/g0/manifest.db');
      damage(manifest, 100, 97);
      await cluster.startAgain(name);
      return {
        logs: [name],
        isMeasured: async () => (await sum(cluster, [name], 'kvstore_storage_fences_total')) > 0,
      };
    },
  },
  {
    fault: 'a storage has other data than the others, as after a fault of its memory',
    log: 'the storage beside the leader',
    line: 'some storage has other data than the others: each compares its own now',
    metric: '`kvstore_storage_differences_total` grows',
    strike: async (cluster) => {
      const { leader } = await roles(cluster);
      const isBeside = (name: string): boolean => nodeOf(cluster, name) === nodeOf(cluster, leader);
      const storages = cluster.names('storage');
      const [name = ''] = storages.filter((storage) => !isBeside(storage));
      await fetch(`${cluster.http[0]}/api/v1/keys/spoilt`, {
        method: 'PUT',
        body: 'a right value',
      });
      await cluster.untilEqual();
      await stopped(cluster, [name]);
      const node = nodeOf(cluster, name);
      const root = join(cluster.dataDir, node);
      await changeStored(root, `dev/g0/${node}`, 'a right value', 'a wrong value');
      await cluster.startAgain(name);
      return {
        logs: storages.filter(isBeside),
        isMeasured: async () =>
          (await sum(cluster, storages, 'kvstore_storage_differences_total')) > 0,
      };
    },
  },
  {
    fault: '`identity.json` of a member cannot be read',
    log: TERMINAL,
    line: 'PROCESS cannot start; it is started again: kvstore: PATH cannot be read (DATA_DIR_DAMAGED). …',
    metric: `\`${SILENT}\` is 1`,
    strike: async (cluster) => {
      const { leader, others } = await roles(cluster);
      const [name = ''] = others;
      await stopped(cluster, [name]);
      const path = join(cluster.dataDir, nodeOf(cluster, name), 'consensus/identity.json');
      const text = readFileSync(path);
      writeFileSync(path, '{');
      await cluster.startAgain(name);
      return {
        logs: 'terminal',
        isMeasured: () => isSilent(cluster, leader, 'consensus'),
        mend: async () => writeFileSync(path, text),
      };
    },
  },
  {
    fault: 'an old copy of a disk is put back',
    log: 'its consensus',
    line: 'the data directory is an older copy, put back: …',
    metric: '`kvstore_raft_log_repairs_total` is 1',
    strike: async (cluster) => {
      const { others } = await roles(cluster);
      const [name = ''] = others;
      const parts = partsOf(name);
      const path = join(cluster.dataDir, nodeOf(cluster, name));
      const copy = join(cluster.dataDir, 'copy');
      await stopped(cluster, parts);
      cpSync(path, copy, { recursive: true });
      const starts = (): number => cluster.log(name).split('consensus serves').length;
      const before = starts();
      await cluster.startAgain(...parts);
      // The others have heard of a start when it takes part.
      await eventually(`${name} takes part`, () => starts() > before);
      await stopped(cluster, parts);
      rmSync(path, { recursive: true });
      cpSync(copy, path, { recursive: true });
      rmSync(copy, { recursive: true });
      await cluster.startAgain(...parts);
      return { logs: [name], isMeasured: () => wasRepaired(cluster, name) };
    },
  },
  {
    fault: 'a process has another `cluster_secret`',
    log: 'the process itself, and every other',
    line: 'refused frames that do not belong to this cluster',
    metric: '`kvstore_consensus_frames_refused_total{reason="mac"}` grows',
    strike: async (cluster) => {
      const { leader, others } = await roles(cluster);
      const [name = ''] = others;
      const path = join(cluster.dataDir, 'cluster-secret');
      const secret = readFileSync(path);
      await stopped(cluster, [name]);
      writeFileSync(path, 'f'.repeat(64));
      await cluster.startAgain(name);
      return {
        logs: [name],
        isMeasured: async () => {
          const metric = 'kvstore_consensus_frames_refused_total';
          return (await sum(cluster, [leader], metric, 'reason="mac"')) > 0;
        },
        mend: async () => {
          writeFileSync(path, secret);
          cluster.signal(name, 'SIGKILL');
        },
      };
    },
  },
  {
    fault: 'connections take all file descriptors',
    log: 'the process itself',
    line: 'all N file descriptors are in use: further connections are reset',
    metric: '`process_open_fds / process_max_fds` is near 1',
    strike: exhaustFiles,
  },
  {
    fault: 'the disk of a follower is full',
    log: 'its consensus and storage',
    line: 'the disk of PATH takes no more data: …',
    metric: '`kvstore_disk_refuses_writes` is 1',
    strike: async (cluster) => {
      await leadElsewhere(cluster);
      const ballast = join(cluster.dataDir, SMALL_DISK, 'ballast');
      fill(ballast);
      const names = cluster.names('consensus', 'storage');
      const own = names.filter((name) => nodeOf(cluster, name) === SMALL_DISK);
      await writeUntil(cluster, () => own.some((name) => cluster.log(name).includes(FULL)));
      return {
        logs: own,
        isMeasured: async () => (await sum(cluster, own, 'kvstore_disk_refuses_writes')) > 0,
        mend: async () => rmSync(ballast),
      };
    },
  },
  {
    fault: 'the clock of one member is off',
    log: 'consensus of the leader',
    line: 'the clock of NODE is N h ahead of the others',
    metric: '`kvstore_raft_clock_ahead_seconds` is above 60, or below -60',
    strike: async (cluster) => {
      const { leader, others } = await roles(cluster);
      const node = nodeOf(cluster, others[0] as string);
      setClocks(cluster, [node], 3 * HOUR_MS);
      return {
        logs: [leader],
        isMeasured: async () => {
          const metric = 'kvstore_raft_clock_ahead_seconds';
          return (await sum(cluster, [leader], metric, `member="${node}"`)) > 60;
        },
        mend: async () => setClocks(cluster, [node], 0),
      };
    },
  },
  {
    fault: 'the clocks jump ahead, or the machines slept',
    log: 'consensus of the leader',
    line: 'the clock jumped ahead by N h',
    metric: '`kvstore_raft_clock_jumps_total` grows',
    strike: (cluster) => clocksJump(cluster, 2 * HOUR_MS),
  },
  {
    fault: 'the clocks are set back',
    log: 'consensus of the leader',
    line: 'the clock was set back by N h',
    metric: '`kvstore_raft_clock_jumps_total` grows',
    strike: (cluster) => clocksJump(cluster, 0),
  },
];

/** The last member of a new cluster: its data directory is a small disk of its own. */
export const SMALL_DISK = 'node-3';
const FULL = 'takes no more data';
/** Where the clocks of processes are set, by the name of their node. */
const CLOCKS = 'clocks';

/** Preloaded by every process of the cluster: its clock is off by what a file says. */
export const CLOCK_SCRIPT = `
const { readFileSync } = require('node:fs');
const now = Date.now;
const file = process.env.TEST_CLOCKS + '/' + process.env.KVSTORE_NODE_ID;
let lookedAt = 0;
let offset = 0;
Date.now = () => {
  const time = now();
  if (time - lookedAt > 100) {
    lookedAt = time;
    try { offset = Number(readFileSync(file, 'utf8')); } catch { offset = 0; }
  }
  return time + offset;
};
`;

export function clocksOf(dataDir: string): string {
  return join(dataDir, CLOCKS);
}

function setClocks(cluster: ClusterProcess, nodes: readonly string[], offsetMs: number): void {
  for (const node of nodes) writeFileSync(join(clocksOf(cluster.dataDir), node), String(offsetMs));
}

async function clocksJump(cluster: ClusterProcess, offsetMs: number): Promise<Struck> {
  const names = cluster.names('consensus');
  const before = await sum(cluster, names, 'kvstore_raft_clock_jumps_total');
  const nodes = names.map((name) => nodeOf(cluster, name));
  setClocks(cluster, nodes, offsetMs);
  return {
    logs: names,
    isMeasured: async () => (await sum(cluster, names, 'kvstore_raft_clock_jumps_total')) > before,
  };
}

function nodeOf(cluster: ClusterProcess, name: string): string {
  return cluster.member(name).node as string;
}

/** The processes of consensus. The one on the small disk is last: that disk cannot be moved away. */
async function roles(cluster: ClusterProcess) {
  const leader = await cluster.leader();
  const others = cluster.names('consensus').filter((name) => name !== leader);
  const isSmall = (name: string): number => Number(nodeOf(cluster, name) === SMALL_DISK);
  return { leader, others: others.toSorted((a, b) => isSmall(a) - isSmall(b)) };
}

async function leadElsewhere(cluster: ClusterProcess): Promise<void> {
  const { leader, others } = await roles(cluster);
  if (nodeOf(cluster, leader) !== SMALL_DISK) return;
  await command(cluster, 'transfer', nodeOf(cluster, others[0] as string));
}

function partsOf(consensus: string): readonly string[] {
  return [consensus, consensus.replace('consensus', 'storage')];
}

/** Of the processes that answer. */
async function sum(
  cluster: ClusterProcess,
  names: readonly string[],
  metric: string,
  label = '',
): Promise<number> {
  const values = names.map((name) => cluster.metric(name, metric, label).catch(() => 0));
  return (await Promise.all(values)).reduce((total, value) => total + (value || 0), 0);
}

async function oneLeads(cluster: ClusterProcess, names: readonly string[]): Promise<boolean> {
  const leads = await sum(cluster, names, 'kvstore_raft_is_leader');
  return leads === 1 && (await sum(cluster, names, 'kvstore_leader_elections_total')) > 0;
}

async function isSilent(cluster: ClusterProcess, leader: string, part: string): Promise<boolean> {
  return (await sum(cluster, [leader], SILENT, `part="${part}"`)) > 0;
}

async function wasRepaired(cluster: ClusterProcess, name: string): Promise<boolean> {
  return (await sum(cluster, [name], 'kvstore_raft_log_repairs_total')) === 1;
}

async function haveVoters(cluster: ClusterProcess, count: number): Promise<boolean> {
  const leader = await cluster.leader();
  return (await sum(cluster, [leader], 'kvstore_raft_members', 'role="voter"')) === count;
}

async function killed(cluster: ClusterProcess, names: readonly string[]): Promise<Struck> {
  const start = (name: string): Promise<number> =>
    sum(cluster, [name], 'process_start_time_seconds');
  const before = await Promise.all(names.map(start));
  for (const name of names) cluster.signal(name, 'SIGKILL');
  return {
    logs: 'terminal',
    isMeasured: async () => {
      const after = await Promise.all(names.map(start));
      return after.every((value, i) => value > (before[i] as number));
    },
  };
}

/** One that ends again within seconds of its start is not told again. */
async function oldest(
  cluster: ClusterProcess,
  app: 'consensus' | 'storage' | 'gateway',
): Promise<string> {
  const starts = cluster.names(app).map(async (name) => ({
    name,
    // One that does not answer yet was just started.
    at: (await sum(cluster, [name], 'process_start_time_seconds')) || Number.POSITIVE_INFINITY,
  }));
  return (await Promise.all(starts)).toSorted((a, b) => a.at - b.at)[0]?.name as string;
}

async function killedAndBack(cluster: ClusterProcess, name: string): Promise<void> {
  const { pid } = cluster.member(name);
  process.kill(pid, 'SIGKILL');
  await eventually(`another ${name}`, () => cluster.member(name).pid !== pid);
}

/** Returns what lets them go on. */
function hang(cluster: ClusterProcess, names: readonly string[]): () => Promise<void> {
  const pids = names.map((name) => cluster.member(name).pid);
  for (const pid of pids) process.kill(pid, 'SIGSTOP');
  return async () => {
    for (const pid of pids) process.kill(pid, 'SIGCONT');
  };
}

/** In order, and not started again. */
async function stopped(cluster: ClusterProcess, names: readonly string[]): Promise<void> {
  for (const name of names) await command(cluster, 'stop', name);
}

async function command(cluster: ClusterProcess, ...words: readonly string[]): Promise<void> {
  const { code, output } = await cluster.command(...words);
  if (code !== 0) throw new Error(`${words.join(' ')}: ${output}`);
}

/** One bit in each byte from `from` on, `every` so many. */
function damage(path: string, from: number, every = Number.POSITIVE_INFINITY): void {
  const bytes = readFileSync(path);
  for (let i = from; i < bytes.length; i += every) bytes[i] = (bytes[i] as number) ^ 8;
  writeFileSync(path, bytes);
}

/** Somebody else's file takes the rest of the disk. */
function fill(path: string): void {
  try {
    for (;;) writeFileSync(path, Buffer.alloc(64 * 1024, 1), { flag: 'a' });
  } catch (error) {
    if ((error as NodeJS.ErrnoException).code !== 'ENOSPC') throw error;
  }
}

async function writeUntil(cluster: ClusterProcess, isOver: () => boolean): Promise<void> {
  const url = `${cluster.http[0]}/api/v1/keys/large`;
  while (!isOver()) {
    await fetch(url, { method: 'PUT', body: Buffer.alloc(100_000, 1) }).catch(() => undefined);
  }
}

/** The gateway begins anew with a low limit, which it inherits, and connections come until it complains. */
async function exhaustFiles(cluster: ClusterProcess): Promise<Struck> {
  const limitOf = (pid: number): string => {
    const limits = readFileSync(`/proc/${pid}/limits`, 'utf8');
    const [, soft, hard] = /^Max open files\s+(\d+)\s+(\d+)/m.exec(limits) as RegExpExecArray;
    return `${soft}:${hard}`;
  };
  const limit = (value: string): void => {
    spawnSync('prlimit', ['--pid', String(cluster.pid), `--nofile=${value}`]);
  };
  const before = limitOf(cluster.pid);
  const restart = async (): Promise<void> => {
    await killedAndBack(cluster, 'gateway-1');
    await cluster.untilReady();
  };
  limit(`${FILES_MAX}:${FILES_MAX}`);
  await restart();
  limit(before);
  const { hostname, port } = new URL(cluster.http[0] as string);
  const sockets: Socket[] = [];
  await eventually('it complains', async () => {
    const socket = connect(Number(port), hostname).on('error', () => undefined);
    sockets.push(socket);
    await once(socket, 'connect');
    return cluster.log('gateway-1').includes('file descriptors are in use');
  });
  // Room for the one that reads the metrics.
  for (const socket of sockets.splice(0, 4)) socket.destroy();
  return {
    logs: ['gateway-1'],
    isMeasured: async () => {
      const open = await sum(cluster, ['gateway-1'], 'process_open_fds');
      return open / (await sum(cluster, ['gateway-1'], 'process_max_fds')) > 0.8;
    },
    mend: async () => {
      for (const socket of sockets) socket.destroy();
      await restart();
    },
  };
}
