/**
 * `upgrade`: replaces the processes of a running cluster with this version, a node at a time.
 * Followers come first, the leader hands over before its turn, and gateways come last. An
 * interrupted upgrade can be run again.
 *
 * Invariant: a ready process is stopped only if all members and gateways are ready. With three or
 * more voters, `member can-stop` must also allow stopping a member, so the upgrade never breaks the
 * majority. With fewer, that check is skipped, and requests wait during each restart.
 *
 * A failed earlier upgrade may have left processes that are not ready. They are replaced first,
 * without these checks.
 */
import { setTimeout as pause } from 'node:timers/promises';
import {
  type ClusterStatus,
  rollingUpgradeObstacle,
  type StopVerdict,
  whyUnfit,
} from '@kvstore/contract';
import { App, type ProcessEntry } from '../files/cluster-file.ts';
import { CommandError } from '../command-error.ts';
import type { OutdatedProcesses } from '../cluster/control-socket.ts';
import type { WaitRequest } from './wait.ts';

export interface UpgradeCommands {
  /** All processes except the nats-servers. */
  readonly processes: readonly ProcessEntry[];
  /** The timeout of each step. */
  readonly timeoutMs: number;
  /** `KVSTORE_FEATURE_LEVEL_LIMIT` of this command, which the cluster's processes do not inherit. */
  readonly levelLimit?: string | undefined;
  /**
   * Makes the supervisor use this version for the processes that it restarts from now on. In the
   * result, `older` lists the processes that run another version. `last` is the subset of `older`
   * that the most recent `renew` restarted. If an earlier upgrade failed, it failed at the
   * processes in `last`.
   */
  adoptBuild(): Promise<OutdatedProcesses>;
  /**
   * Resolves with an empty list once the processes are ready, or with what is still missing at the
   * timeout.
   */
  untilReady(request: WaitRequest): Promise<readonly string[]>;
  /** Stops the processes in this order, and starts them in reverse. */
  renew(names: readonly string[]): Promise<void>;
  status(): Promise<ClusterStatus>;
  canStop(node: string): Promise<StopVerdict>;
  transfer(node: string): Promise<unknown>;
  readonly printProgress: (line: string) => void;
}

/** The smallest cluster that keeps a majority while one voter is down. */
const VOTERS_MIN = 3;
const RETRY_MS = 1_000;

export async function upgradeCluster(commands: UpgradeCommands): Promise<void> {
  // After a failed upgrade, the level may be unknown until the processes have been replaced.
  const before = await commands.status().catch(() => undefined);
  const isLevelKnown = before !== undefined && before.feature_level !== null;
  if (isLevelKnown) requireFloor(before);
  await requireLevelLimit(commands);
  const outdated = await commands.adoptBuild();
  const leftNotReady = await findNotReady(commands, outdated.last);
  if (leftNotReady.length > 0) await restartAndWait(commands, leftNotReady);
  else await requireReady(commands, 'nothing was changed');
  if (!isLevelKnown) requireFloor(await commands.status());
  if (outdated.older.length === 0) {
    return commands.printProgress('every process already runs this version');
  }
  const processesToUpgrade = commands.processes.filter(
    ({ name }) => outdated.older.includes(name) && !leftNotReady.includes(name),
  );
  const isRedundant = await hasSpareVoter(commands);
  if (!isRedundant) {
    commands.printProgress(
      `with fewer than ${VOTERS_MIN} voters, requests wait while one is replaced`,
    );
  }
  const remainingNodes = new Set(processesToUpgrade.flatMap(({ node }) => node ?? []));
  while (remainingNodes.size > 0) {
    const node = await nextNode(commands, remainingNodes);
    remainingNodes.delete(node);
    if (isRedundant) await requireStoppable(commands, node);
    // Reverse the list, so that the storage stops before the consensus that it depends on.
    await restartAndWait(
      commands,
      processesToUpgrade.flatMap((each) => (each.node === node ? each.name : [])).toReversed(),
    );
  }
  for (const app of [App.backup, App.gateway]) {
    for (const each of processesToUpgrade)
      if (each.app === app) await restartAndWait(commands, [each.name]);
  }
  const { upgrade_pending: pending, feature_level_limit: limit } = await commands.status();
  commands.printProgress('every process runs this version');
  if (limit) commands.printProgress(`feature_level_limit holds the level at ${limit}`);
  else if (pending.length > 0) commands.printProgress('new features can be used within a minute');
}

function requireFloor(status: ClusterStatus): void {
  const obstacle = rollingUpgradeObstacle(status);
  if (obstacle !== undefined) throw new CommandError(`nothing was changed. ${obstacle}`);
}

/** Refuses a limit that would have no effect, because a level that has risen never falls. */
async function requireLevelLimit(commands: UpgradeCommands): Promise<void> {
  const { levelLimit } = commands;
  if (levelLimit === undefined) return;
  const { feature_level_limit: limitInForce } = await commands.status();
  if (String(limitInForce) === levelLimit) return;
  throw new CommandError(
    `nothing was changed: KVSTORE_FEATURE_LEVEL_LIMIT does not reach a running cluster. Unset it and put feature_level_limit: ${levelLimit} into the cluster's kvstore.yaml, or stop the cluster and start this version with the variable`,
  );
}

/** Returns the next node to upgrade. If only the leader is left, transfers the leadership first. */
async function nextNode(
  commands: UpgradeCommands,
  remaining: ReadonlySet<string>,
): Promise<string> {
  const { leader, members = [] } = (await commands.status()).groups[0] ?? {};
  const [follower] = [...remaining].filter((node) => node !== leader);
  if (follower !== undefined) return follower;
  const successor = members.find(({ node, role }) => node !== leader && role === 'voter');
  if (successor !== undefined) {
    await commands.transfer(successor.node);
    commands.printProgress(`${successor.node} took over as leader from ${leader}`);
  }
  return leader as string;
}

async function restartAndWait(commands: UpgradeCommands, names: readonly string[]): Promise<void> {
  await commands.renew(names);
  await requireReady(commands, `the upgrade stops after ${names.join(' and ')}`);
  commands.printProgress(`upgraded: ${names.join(', ')}`);
}

async function hasSpareVoter(commands: UpgradeCommands): Promise<boolean> {
  const { members = [] } = (await commands.status()).groups[0] ?? {};
  return members.filter(({ role }) => role === 'voter').length >= VOTERS_MIN;
}

async function requireStoppable(commands: UpgradeCommands, node: string): Promise<void> {
  const endMs = performance.now() + commands.timeoutMs;
  for (;;) {
    const obstacle = await reasonNotToStop(commands, node);
    if (obstacle === undefined) return;
    if (performance.now() + RETRY_MS > endMs) {
      throw new CommandError(
        `the upgrade stops before ${node}: ${obstacle} Fix that, then run the command again`,
      );
    }
    await pause(RETRY_MS);
  }
}

/**
 * Returns why the node cannot be stopped now. A fault of the node itself also counts, because a
 * process on a stalled disk cannot exit.
 */
async function reasonNotToStop(
  commands: UpgradeCommands,
  node: string,
): Promise<string | undefined> {
  const commitIndex = (await commands.status()).groups[0]?.commit_index ?? 0;
  const verdict = await commands.canStop(node);
  if (!verdict.can_stop) return verdict.reasons.join(' ');
  // The check has appended an entry, which a node with a stalled disk cannot have stored.
  const fault = whyUnfit(node, await commands.status(), commitIndex + 1);
  return fault && `${node}: ${fault}.`;
}

/** The processes that have a readiness check. */
function checkableProcesses({ processes }: UpgradeCommands): readonly string[] {
  return processes.flatMap(({ app, name }) => (app === App.backup ? [] : name));
}

async function findNotReady(
  commands: UpgradeCommands,
  names: readonly string[],
): Promise<string[]> {
  const found: string[] = [];
  for (const name of names.filter((each) => checkableProcesses(commands).includes(each))) {
    const missing = await commands.untilReady({ names: [name], timeoutMs: 0 });
    if (missing.length > 0) found.push(name);
  }
  return found;
}

async function requireReady(commands: UpgradeCommands, consequence: string): Promise<void> {
  const { timeoutMs } = commands;
  const missing = await commands.untilReady({ names: checkableProcesses(commands), timeoutMs });
  if (missing.length === 0) return;
  throw new CommandError(
    `the cluster is not ready, so ${consequence}: ${missing.join('; ').replace(/\.$/, '')}. Fix that, then run the command again`,
  );
}
