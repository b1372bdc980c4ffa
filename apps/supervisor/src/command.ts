/**
 * Dispatches the subcommands of `kvstore cluster`. Errors that a person can correct are one line
 * and exit code 1; anything else is a bug and shows its stack. `wait` has further exit codes for
 * its outcomes.
 *
 * The command `run` makes this process the supervisor, the parent of a local cluster's processes.
 * Most others ask a running supervisor through its control socket, or call a gateway's admin API.
 */
import { join } from 'node:path';
import { fileURLToPath } from 'node:url';
import { assert, assertNever } from '@kvstore/std';
import { keptByNpm, memberFolders } from '@kvstore/config';
import { disarmUserSignals, shrinkAfterStart } from '@kvstore/lifecycle';
import type { AdminClient } from './commands/admin-client.ts';
import { batchScheduled } from './processes/batch-scheduling.ts';
import {
  type Environment,
  type MemberCommand,
  OPTIONS,
  parseCommand,
  type RunCommand,
  type UpgradeCommand,
  type WaitCommand,
} from './cli/arguments.ts';
import type { ClusterDirectory } from './files/cluster-directory.ts';
import { App } from './files/cluster-file.ts';
import { CommandError } from './command-error.ts';
import type { OutdatedProcesses } from './cluster/control-socket.ts';
import {
  readRunningClusterState,
  requestGateways,
  requestState,
  sendControlRequest,
} from './commands/control-requests.ts';
import { type Build, isInCheckout } from './kept-build/copy-build.ts';
import { addGateway, removeGateway } from './commands/gateway-commands.ts';
import { helpOf } from './cli/help.ts';
import type { MemberCommands } from './commands/member-commands.ts';
import { statusTable } from './cli/status-table.ts';
import type { Program } from './processes/supervised-process.ts';
import type { Programs } from './processes/supervisor.ts';

export async function runCommand(argv: readonly string[], env: Environment): Promise<never> {
  // Ignore output errors. If the terminal is closed, a failed write must not crash the supervisor
  // before it has stopped its children.
  process.stdout.on('error', () => undefined);
  process.stderr.on('error', () => undefined);
  disarmUserSignals();
  const flags = Object.keys(OPTIONS).map((name) => `--${name}`);
  try {
    const swallowed = keptByNpm(env, 'npm run cluster', flags);
    if (swallowed !== undefined) throw new CommandError(swallowed);
    process.exit(await dispatch(argv, env));
  } catch (error) {
    const isCommandError = error instanceof CommandError;
    const text = isCommandError ? `kvstore: ${error.message}` : `kvstore: a bug: ${stackOf(error)}`;
    process.stderr.write(`${text}\n`);
    process.exit(1);
  }
}

async function dispatch(argv: readonly string[], env: Environment): Promise<number> {
  const command = parseCommand(argv, env);
  switch (command.kind) {
    case 'help':
      process.stdout.write(helpOf(env));
      return 0;
    case 'run':
      return runInForeground(command, env);
    case 'status':
      process.stdout.write(statusTable(await requestState(command.dataDir, { kind: 'status' })));
      return 0;
    case 'wait':
      return runWaitCommand(command);
    case 'upgrade':
      await upgrade(command);
      return 0;
    case 'members': {
      const { listMembers } = await import('./commands/member-commands.ts');
      process.stdout.write(await listMembers(await createAdminClient(command.dataDir)));
      return 0;
    }
    case 'adopt': {
      const { adoptNode } = await import('./commands/adopt.ts');
      process.stdout.write(await adoptNode(command.dataDir));
      return 0;
    }
    case 'add':
    case 'remove':
    case 'replace':
    case 'transfer':
    case 'priority':
      await changeMembers(command);
      return 0;
    case 'add-gateway':
      await addGateway(command.dataDir, command.name);
      return 0;
    case 'remove-gateway':
      await removeGateway(command.dataDir, command.name);
      return 0;
    case 'start':
    case 'stop': {
      const { kind, name, dataDir } = command;
      const { processes } = await requestState(dataDir, { kind, name });
      const pid = processes.find((each) => each.name === name)?.pid;
      process.stdout.write(kind === 'stop' ? `${name} has ended\n` : `${name} runs, pid ${pid}\n`);
      return 0;
    }
  }
}

/**
 * The root of this program's package. When the program runs from source, this is the checkout's
 * build output, `dist/package`.
 */
const PACKAGE_ROOT = fileURLToPath(
  new URL(import.meta.url.endsWith('.ts') ? '../../../dist/package' : '../../..', import.meta.url),
);
const HOW_TO_DISABLE_TLS = 'remove the folder tls in its data directory to turn TLS off';
/** How long a member command waits for a restarted node to become ready. */
const RESTART_TIMEOUT_MS = 120_000;
const EXIT_NOT_READY = 2;
const EXIT_NO_CLUSTER = 3;

/** Returns the exit code, which tells scripts the outcome. */
async function runWaitCommand({ names, timeoutMs, dataDir }: WaitCommand): Promise<number> {
  const { waitUntilReady } = await import('./commands/wait.ts');
  const outcome = await waitUntilReady({ names, timeoutMs }, () =>
    readRunningClusterState(dataDir),
  );
  const subject = names.length === 0 ? 'the cluster' : names.join(', ');
  const afterText = `after ${timeoutMs / 1_000} s`;
  switch (outcome.kind) {
    case 'ready':
      process.stdout.write(`ready: ${subject}\n`);
      return 0;
    case 'late':
      process.stderr.write(`kvstore: not ready ${afterText}: ${outcome.missing.join('; ')}\n`);
      return EXIT_NOT_READY;
    case 'no-cluster':
      process.stderr.write(`kvstore: no cluster runs on ${dataDir} ${afterText}\n`);
      return EXIT_NO_CLUSTER;
    default:
      return assertNever(outcome);
  }
}

/**
 * Upgrades a running cluster to this program's build. `upgradeCluster` decides the steps, and the
 * callbacks here carry them out through the supervisor and the gateways.
 */
async function upgrade({ dataDir, timeoutMs }: UpgradeCommand): Promise<void> {
  const [{ upgradeCluster }, { requireStatusAccess, waitUntilReady }, { retryTransient }] =
    await Promise.all([
      import('./commands/upgrade-command.ts'),
      import('./commands/wait.ts'),
      import('./commands/member-commands.ts'),
    ]);
  const state = await requestState(dataDir, { kind: 'status' });
  await requireStatusAccess(state);
  const services = state.processes.filter(({ app }) => app !== App.nats);
  const admin = await createAdminClient(dataDir);
  await upgradeCluster({
    processes: services,
    timeoutMs,
    levelLimit: process.env['KVSTORE_FEATURE_LEVEL_LIMIT'] || undefined,
    async adoptBuild() {
      const request = { kind: 'take-build', node: process.execPath, root: PACKAGE_ROOT } as const;
      return (await sendControlRequest(dataDir, request)).outdated as OutdatedProcesses;
    },
    // Returns the reasons why the processes are still not ready, or an empty list if they are.
    async untilReady(request) {
      const outcome = await waitUntilReady(request, () => readRunningClusterState(dataDir));
      if (outcome.kind === 'no-cluster') return ['it has stopped'];
      return outcome.kind === 'late' ? outcome.missing : [];
    },
    // Stops the processes in the given order, and starts them in reverse with the new build.
    async renew(names) {
      await requestState(dataDir, { kind: 'renew', names });
    },
    status: () => retryTransient(() => admin.status()),
    canStop: (node) => retryTransient(() => admin.canStop(node)),
    transfer: (node) => retryTransient(() => admin.members('LeaderTransfer', { node })),
    printProgress: (line) => process.stdout.write(`${line}\n`),
  });
}

async function changeMembers(command: MemberCommand): Promise<void> {
  const { dataDir } = command;
  const { addMember, removeMember, replaceMember, setPriority, transferLeadership } =
    await import('./commands/member-commands.ts');
  const actions: MemberCommands = {
    admin: await createAdminClient(dataDir),
    addNode: async (name, replaces) => {
      const { node } = await sendControlRequest(dataDir, { kind: 'add-node', name, replaces });
      assert(node !== undefined, 'a node was added, and has no name');
      return node;
    },
    notifyNodeAdded: async (name) => {
      await sendControlRequest(dataDir, { kind: 'node-added', name });
    },
    removeNode: async (name) =>
      (await sendControlRequest(dataDir, { kind: 'remove-node', name })).data,
    gateways: () => requestGateways(dataDir),
    untilReady: async (node) => {
      const { waitUntilReady } = await import('./commands/wait.ts');
      const request = { names: [node], timeoutMs: RESTART_TIMEOUT_MS };
      const { kind } = await waitUntilReady(request, () => readRunningClusterState(dataDir));
      if (kind === 'ready') return;
      throw new CommandError(`${node} is a member, but not ready after its restart: see its log`);
    },
    printProgress: (line) => process.stdout.write(`${line}\n`),
  };
  switch (command.kind) {
    case 'add':
      await addMember(actions, command.name);
      return;
    case 'remove':
      return removeMember(actions, command.name);
    case 'replace':
      return replaceMember(actions, command.name);
    case 'transfer':
      return transferLeadership(actions, command.name);
    case 'priority':
      return setPriority(actions, command.name, command.priority);
    default:
      assertNever(command);
  }
}

/** Loaded on demand, so that the running supervisor does not hold the client in memory. */
async function createAdminClient(dataDir: string): Promise<AdminClient> {
  const { AdminClient } = await import('./commands/admin-client.ts');
  return new AdminClient(() => requestGateways(dataDir));
}

async function runInForeground(command: RunCommand, env: Environment): Promise<number> {
  const [{ runCluster }, { keepBuild, keepNewerBuild }, { withConfigFile }, { chooseLayout }] =
    await Promise.all([
      import('./cluster/run-cluster.ts'),
      import('./kept-build/kept-build.ts'),
      import('./cli/config-file.ts'),
      import('./nats/choose-layout.ts'),
    ]);
  const notice = (line: string) => process.stderr.write(`kvstore: ${line}\n`);
  // The folder for a downloaded nats-server. It is outside node_modules, so that `npm ci` cannot
  // delete the binary while a cluster runs.
  const natsCacheDir = isInCheckout(PACKAGE_ROOT)
    ? join(PACKAGE_ROOT, '../cache')
    : join(command.options.dataDir, 'cluster/cache');
  // `natsServer` is absent only if the cluster runs no nats-server, so the default is a
  // placeholder.
  const { options, natsServer = 'nats-server' } = chooseLayout(command, {
    environment: env,
    cache: natsCacheDir,
    notice,
  });
  // Runs a program under Linux's SCHED_BATCH policy, if available.
  const withBatchPolicy = (program: Program): Program => batchScheduled(program, env['PATH']);
  // The cluster runs from a private copy of the build, so that a later build or install does not
  // affect it. `keptBuild` is the current copy, once one has been made.
  let keptBuild: Build | undefined;
  // Copies the build, and returns the command line of each program. `newer` is the build that an
  // upgrade switches to.
  const preparePrograms = async ({ path }: ClusterDirectory, newer?: Build): Promise<Programs> => {
    const build =
      newer && keptBuild
        ? await keepNewerBuild(newer, keptBuild, path)
        : await keepBuild(PACKAGE_ROOT, path, notice);
    keptBuild = build;
    return {
      consensus: withBatchPolicy(appProgram('consensus', build)),
      storage: withBatchPolicy(appProgram('storage', build)),
      gateway: withBatchPolicy(appProgram('gateway', build)),
      node: withBatchPolicy(appProgram('node', build)),
      backup: appProgram('backup', build),
      nats: withBatchPolicy([natsServer]),
    };
  };
  const configured = await withConfigFile(options, env);
  if (configured.notice !== undefined) {
    // An existing cluster goes on where it is. A new one would look as if the keys were lost.
    if (memberFolders(options.dataDir).length === 0) throw new CommandError(configured.notice);
    notice(configured.notice);
  }
  // `withConfigFile` also turns TLS on if the data directory has certificates from an earlier
  // start.
  if (configured.options.hasClusterTls && !options.hasClusterTls) {
    notice(`this cluster uses TLS because it was once started with --tls: ${HOW_TO_DISABLE_TLS}`);
  }
  const terminal = { print: (text: string) => process.stdout.write(text), notice };
  // Schedule a garbage collection that returns the memory used during startup to the system.
  shrinkAfterStart();
  return runCluster(configured.options, env, preparePrograms, terminal);
}

function appProgram(name: string, { node, root }: Build): Program {
  return [node, join(root, 'dist', name, 'main.js')];
}

function stackOf(error: unknown): string {
  return error instanceof Error ? (error.stack ?? error.message) : String(error);
}
