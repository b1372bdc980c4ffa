/**
 * Runs a cluster in the foreground: locks the data directory, plans, spawns all processes, reports
 * when it is ready, and stops gracefully on SIGINT, SIGTERM or SIGHUP. A second signal kills the
 * processes.
 *
 * While the cluster runs, this process also serves other `kvstore cluster` commands on a control
 * socket. They start and stop processes, add and remove nodes and gateways, and upgrade.
 */
import { assertNever, crash, plural } from '@kvstore/std';
import { relative } from 'node:path';
import { oddFolderNotice, unservedDataWarning } from '@kvstore/config';
import type { ClusterOptions, Environment } from '../cli/arguments.ts';
import { banner } from '../cli/banner.ts';
import { ClusterDirectory } from '../files/cluster-directory.ts';
import type { GatewayEntry } from '../files/cluster-file.ts';
import { lockCluster } from '../files/cluster-lock.ts';
import { CommandError } from '../command-error.ts';
import { type ControlReply, type ControlRequest, ControlServer } from './control-socket.ts';
import type { Build } from '../kept-build/copy-build.ts';
import { firstGateways } from '../files/gateway-list.ts';
import { killLeftovers } from '../processes/leftovers.ts';
import { fileStoreBytes } from '../nats/file-store.ts';
import {
  foundingMemberList,
  type MemberList,
  readMemberList,
  writeMemberList,
} from '../files/member-list.ts';
import { planPorts } from './port-plan.ts';
import { Readiness } from './readiness.ts';
import { RunningCluster } from './running-cluster.ts';
import { onStopSignals } from '../processes/stop-signals.ts';
import { type Programs, Supervisor } from '../processes/supervisor.ts';
import { withPortHolders } from './taken-ports.ts';
import { planCluster, type ClusterPlan } from './topology.ts';

export interface Terminal {
  readonly print: (text: string) => void;
  /** Prints a warning or a progress line. */
  readonly notice: (line: string) => void;
}

const NODES_DEFAULT = 3;
const NOT_READY_NOTICE_MS = 10_000;
const PORT_HOLDERS_AGE_MS_MAX = 90;

/**
 * Resolves with the exit code when all processes have exited. Rejects with `CommandError`.
 *
 * `findPrograms` returns the command line of each app. That callback may write to the data
 * directory, because it runs after the directory is locked and leftover processes are killed. An
 * upgrade calls `findPrograms` again with `newerBuild`.
 */
export async function runCluster(
  options: ClusterOptions,
  environment: Environment,
  findPrograms: (directory: ClusterDirectory, newerBuild?: Build) => Promise<Programs>,
  terminal: Terminal,
): Promise<number> {
  const beganAt = performance.now();
  const directory = new ClusterDirectory(options.dataDir);
  const lock = await lockCluster(directory);
  const leftovers = await killLeftovers(options.dataDir);
  if (leftovers.length > 0)
    terminal.notice(`killed processes left over from an earlier start: ${leftovers.join(', ')}`);
  const folderWarning = oddFolderNotice(relative(process.cwd(), options.dataDir));
  // Warn if the directory also holds a standalone node's data. The empty string says that the
  // supervisor serves no data folder of its own.
  const otherDataWarning = unservedDataWarning(options.dataDir, '');
  for (const each of [folderWarning, otherDataWarning])
    if (each !== undefined) terminal.notice(each);
  const members = memberList(options, directory);
  // Find the programs first, because that is slow. If the ports were chosen before, another process
  // could take one of them meanwhile.
  const programs = await findPrograms(directory);
  const isNodesLayout = options.layout === 'nodes';
  // The numbers in the gateways' names, such as 2 for `gateway-2`. In the layout `nodes`, each node
  // has the gateway of its own number.
  const gateways = isNodesLayout
    ? members.numbers
    : (members.gateways?.numbers ?? firstGateways(options.gateways ?? 1));
  // The number of nodes with separate consensus and storage processes, which need their own ports.
  const nodes = isNodesLayout ? 0 : members.numbers.length;
  // `portsOf` maps each replacement node to the node whose public ports it has taken over.
  const portsOf = isNodesLayout ? members.portsOf : undefined;
  const ports = await planPorts({ ...options, gateways, nodes, portsOf });
  const jetStreamStoreBytes = await fileStoreBytes(environment);
  const planInput = {
    options,
    members,
    ports,
    directory,
    environment,
    fileStoreBytes: jetStreamStoreBytes,
  };
  const plan = planCluster(planInput);
  writeMemberList(directory, members);
  const { restart } = options;
  const supervisor = new Supervisor({ plan, programs, restart, notice: terminal.notice });
  const cluster = new RunningCluster(planInput, supervisor);
  const control = await ControlServer.listen(directory.path, (request) =>
    handleRequest(cluster, request, terminal.notice, (newerBuild) =>
      findPrograms(directory, newerBuild),
    ),
  );
  let killed = false;
  const stopRequested = new Promise<void>((resolve) =>
    onStopSignals(resolve, () => {
      killed = true;
      supervisor.killAll();
    }),
  );
  for (const signal of ['SIGUSR1', 'SIGUSR2']) {
    process.on(signal, () =>
      terminal.notice(`${signal} has no effect here: send it to the pid of a node or a gateway`),
    );
  }
  supervisor.startAll();
  const stopWaiting = new AbortController();
  announceReadiness({
    plan,
    options,
    supervisor,
    terminal,
    beganAt,
    signal: stopWaiting.signal,
  }).catch(crash);
  await stopRequested;
  terminal.notice('stopping; a second Ctrl-C kills the processes');
  stopWaiting.abort();
  await supervisor.stopAll();
  control.close();
  lock.release();
  return killed ? 1 : 0;
}

/**
 * A data directory remembers its members: the founders, and later additions and removals. It also
 * remembers its gateways, unless `--gateways` sets their number.
 */
function memberList(options: ClusterOptions, directory: ClusterDirectory): MemberList {
  const members = storedOrFoundingMembers(options, directory);
  return options.gateways === undefined ? members : { ...members, gateways: undefined };
}

function storedOrFoundingMembers(
  { nodes, dataDir }: ClusterOptions,
  directory: ClusterDirectory,
): MemberList {
  const stored = readMemberList(directory);
  if (stored === undefined) return foundingMemberList(nodes ?? NODES_DEFAULT);
  const count = stored.numbers.length;
  if (nodes === undefined || nodes === count) return stored;
  throw new CommandError(
    `${dataDir} holds a cluster of ${plural(count, 'node')}: leave --nodes out, or use another ` +
      '--data-dir; once it runs, `add` and `remove` change their number',
  );
}

/**
 * Handles a request from another `kvstore cluster` command. A failure is returned to that command,
 * and never stops the cluster. Unexpected errors are also printed in the supervisor's terminal.
 */
async function handleRequest(
  cluster: RunningCluster,
  request: ControlRequest,
  notice: Terminal['notice'],
  programsOf: (build: Build) => Promise<Programs>,
): Promise<ControlReply> {
  const { supervisor } = cluster;
  try {
    switch (request.kind) {
      case 'start':
        supervisor.start(request.name);
        break;
      case 'stop':
        await supervisor.stop(request.name);
        break;
      case 'add-node': {
        const node = await cluster.addNode(request.name, request.replaces);
        return { kind: 'done', state: supervisor.state, node };
      }
      case 'remove-node': {
        const data = await cluster.removeNode(request.name);
        return { kind: 'done', state: supervisor.state, data };
      }
      case 'node-added':
        await cluster.markNodeAdded(request.name);
        break;
      case 'add-gateway': {
        const gateway = await cluster.addGateway(request.name);
        return { kind: 'done', state: supervisor.state, gateway };
      }
      case 'gateway-added':
        await cluster.markGatewayAdded(request.name);
        break;
      case 'remove-gateway':
        await cluster.removeGateway(request.name);
        break;
      case 'take-build': {
        const outdated = supervisor.selectPrograms(await programsOf(request));
        return { kind: 'done', state: supervisor.state, outdated };
      }
      case 'renew':
        // Restart these processes with the programs that `take-build` has selected.
        await supervisor.renew(request.names);
        break;
      case 'status':
        return { kind: 'done', state: withPortHolders(supervisor.state) };
      default:
        assertNever(request);
    }
    return { kind: 'done', state: supervisor.state };
  } catch (error) {
    if (error instanceof CommandError) return { kind: 'refused', reason: error.message };
    const what = `${request.kind} failed, and can be run again`;
    // The message is enough for a system error; anything else is a bug.
    const { syscall, message, stack } = error as NodeJS.ErrnoException;
    notice(`${what}: ${syscall === undefined ? stack : message}`);
    return { kind: 'refused', reason: `${what}: ${message}` };
  }
}

/** The polls of all gateways share one reading of the ports' holders, which takes milliseconds. */
function gatewayLookup(supervisor: Supervisor): (name: string) => GatewayEntry | undefined {
  let gateways: readonly GatewayEntry[] = [];
  let readAt = -Infinity;
  return (name) => {
    if (performance.now() - readAt > PORT_HOLDERS_AGE_MS_MAX) {
      ({ gateways } = withPortHolders(supervisor.state));
      readAt = performance.now();
    }
    return gateways.find((each) => each.name === name);
  };
}

interface Announcement {
  readonly plan: ClusterPlan;
  readonly options: ClusterOptions;
  readonly supervisor: Supervisor;
  readonly terminal: Terminal;
  /** A `performance.now()` timestamp. */
  readonly beganAt: number;
  readonly signal: AbortSignal;
}

/** Reports when the cluster is ready, and until then what is missing. */
async function announceReadiness({
  plan,
  options,
  supervisor,
  terminal,
  beganAt,
  signal,
}: Announcement): Promise<void> {
  const readiness = new Readiness();
  let lastReportedLine = '';
  const progressTimer = setInterval(() => {
    const dead = supervisor.state.processes.filter(({ state }) => state === 'exited');
    const missing = [
      ...dead.map(({ name }) => `${name} is not running`),
      ...readiness.notReadyReasons,
    ];
    const line = `not ready yet: ${missing.join('; ')}`;
    if (line !== lastReportedLine) terminal.notice(line);
    lastReportedLine = line;
  }, NOT_READY_NOTICE_MS);
  try {
    await readiness.untilReady(plan.gateways, gatewayLookup(supervisor), signal);
    // A planned gateway may be removed by another command during the wait.
    const remaining = new Set(supervisor.state.gateways.map(({ name }) => name));
    const gateways = plan.gateways.filter(({ name }) => remaining.has(name));
    terminal.print(banner({ ...plan, gateways }, options, (performance.now() - beganAt) / 1000));
  } catch (error) {
    if (!signal.aborted)
      terminal.notice(`cannot determine whether the cluster is ready: ${String(error)}`);
  } finally {
    clearInterval(progressTimer);
  }
}
