/** Processes that are killed. */
import { FAILOVER_MS_MAX, RESTART_MS_MAX, UNNOTICED } from '../bounds.ts';
import type { Fault, Metric, Symptom } from '../fault.ts';
import { ONE_NODE, THREE_NODES } from '../flags.ts';
import { kill, killLeaders } from '../inject/processes.ts';
import { atEveryService, atFollowers, followerLeads, grows, sumOf, TERMINAL } from '../symptoms.ts';
import { every, everyProcess, leader, longestRunningFollower, oneOf, storage } from '../victims.ts';

/** Each victim that serves metrics has a later start time. */
const startTimeChanges: Metric = {
  title: '`process_start_time_seconds` changes',
  async observe({ cluster, victims }) {
    const services = victims.filter((name) => cluster.member(name).app !== 'nats');
    const read = (): Promise<number[]> =>
      Promise.all(services.map((name) => sumOf(cluster, [name], 'process_start_time_seconds')));
    const before = await read();
    return async () => (await read()).every((seconds, i) => seconds > (before[i] as number));
  },
};

const RESTART: Omit<Symptom, 'title'> = {
  log: TERMINAL,
  line: 'PROCESS ended (SIGKILL); restarting it: it was killed by a command, or by the system when memory ran out (see dmesg)',
  metric: startTimeChanges,
};

const RECONNECT: Pick<Symptom, 'line' | 'metric'> = {
  line: 'NATS: disconnected from ADDRESS',
  metric: grows('kvstore_bus_reconnects_total', atEveryService),
};

export const kills: readonly Fault[] = [
  {
    name: 'kill-leader',
    victims: leader,
    inject: kill,
    symptom: {
      title: 'the consensus of the leader is killed',
      log: { title: 'consensus of the others', writers: atFollowers },
      line: 'NODE leads after NODE',
      metric: followerLeads(),
    },
    chaos: [
      {
        lasts: 'until-served',
        trials: 50,
        bounds: { gapMsP50: 1_000, gapMsMax: FAILOVER_MS_MAX },
        verifiedIn: ['services', 'nodes'],
      },
    ],
    alerts: {
      name: 'lost-leader',
      fires: ['LeaderElection', 'ProcessDown', 'MemberSilent', 'FollowerLags'],
      flags: [...THREE_NODES, '--no-restart'],
      minutes: 8,
    },
  },
  {
    name: 'kill-follower',
    victims: longestRunningFollower,
    inject: kill,
    symptom: { title: 'a consensus is killed', ...RESTART },
    chaos: [{ lasts: 'until-served', trials: 6, bounds: UNNOTICED, verifiedIn: ['services'] }],
  },
  {
    name: 'kill-storage',
    victims: storage,
    inject: kill,
    symptom: { title: 'a storage is killed', ...RESTART },
    chaos: [{ lasts: 'until-served', trials: 9, bounds: UNNOTICED, verifiedIn: ['services'] }],
  },
  {
    name: 'kill-gateway',
    victims: oneOf(every('gateway')),
    inject: kill,
    symptom: { title: 'a gateway is killed', ...RESTART },
    chaos: [{ trials: 3, bounds: { gapMsMax: RESTART_MS_MAX }, verifiedIn: ['services'] }],
  },
  {
    name: 'kill-members',
    victims: every('consensus', 'storage'),
    inject: kill,
    symptom: { title: 'every consensus and storage is killed', ...RESTART },
    chaos: [{ trials: 6, bounds: { gapMsMax: 2 * RESTART_MS_MAX }, verifiedIn: ['services'] }],
  },
  {
    name: 'kill-everything',
    victims: everyProcess,
    inject: kill,
    symptom: { title: 'every process is killed', ...RESTART },
    chaos: [
      { trials: 3, bounds: { gapMsMax: 2 * RESTART_MS_MAX }, verifiedIn: ['services', 'nodes'] },
    ],
  },
  {
    name: 'kill-nats',
    victims: every('nats'),
    inject: kill,
    symptom: {
      title: 'every nats-server is killed',
      log: { title: 'every process', writers: atEveryService },
      ...RECONNECT,
    },
    chaos: [{ trials: 6, bounds: { gapMsMax: RESTART_MS_MAX }, verifiedIn: ['services'] }],
  },
  {
    // The processes that were connected to the victim move to another server.
    name: 'kill-nats-of-3',
    victims: oneOf(every('nats')),
    inject: kill,
    symptom: {
      title: 'one of several nats-servers is killed',
      log: { title: 'the processes that it served', writers: atEveryService },
      ...RECONNECT,
      // The first server may serve no process.
      turns: 3,
    },
    chaos: [
      { lasts: 'until-served', trials: 6, bounds: { gapMsMax: FAILOVER_MS_MAX }, natsServers: 3 },
    ],
    alerts: {
      fires: ['NatsServerFails'],
      flags: [...ONE_NODE, '--nats', '3', '--no-restart'],
      minutes: 2.5,
    },
  },
  {
    name: 'kill-leaders',
    victims: every('consensus', 'storage'),
    inject: killLeaders(4),
    chaos: [
      {
        trials: 6,
        bounds: { gapMsMax: RESTART_MS_MAX },
        // Twice, no majority is left until a whole node has started.
        boundsOfNodes: { gapMsMax: 2 * RESTART_MS_MAX },
        verifiedIn: ['nodes'],
      },
    ],
  },
];
