/**
 * `upgrade`: replaces the processes of a running cluster by those of this version, a node at a time. Followers come first, the
 * leader hands over before its turn, and gateways come last. It can be given again after it was cut off.
 *
 * Invariant: nothing is stopped unless all other members and gateways are ready, so the cluster never loses its majority by it.
 */
import type { ClusterStatus } from '@kvstore/contract';
import { App, type ProcessEntry } from './cluster-file.ts';
import { CommandError } from './command-error.ts';

export interface UpgradeCommands {
  /** The supervisor starts this version from now on. Resolves with the processes that are of another one. */
  takeBuild(): Promise<readonly ProcessEntry[]>;
  /** Resolves with what is missing when the time is over; with nothing once all members and gateways are ready. */
  untilReady(): Promise<readonly string[]>;
  status(): Promise<ClusterStatus>;
  transfer(node: string): Promise<unknown>;
  stop(name: string): Promise<unknown>;
  start(name: string): Promise<unknown>;
  /** One line for the person at the terminal. */
  readonly progress: (line: string) => void;
}

export async function upgradeCluster(commands: UpgradeCommands): Promise<void> {
  await requireReady(commands, 'nothing was changed');
  const older = await commands.takeBuild();
  if (older.length === 0) return commands.progress('every process is of this version already');
  const nodes = new Set(older.flatMap(({ node }) => node ?? []));
  while (nodes.size > 0) {
    const node = await nextNode(commands, nodes);
    nodes.delete(node);
    // A storage uses its consensus, so it is stopped first.
    await replace(commands, older.filter((each) => each.node === node).toReversed());
  }
  for (const app of [App.backup, App.gateway]) {
    for (const each of older) if (each.app === app) await replace(commands, [each]);
  }
  const { feature_level: level, upgrade_pending: pending }: Partial<ClusterStatus> =
    await commands.status();
  if (level === undefined) {
    throw new CommandError(
      'the processes were started again, and are still of the release: the cluster runs from another checkout, so update that one and give the command there',
    );
  }
  commands.progress('every process is of this version');
  if (pending?.length) commands.progress('new features can be used within a minute');
}

/** If only the leader is left, another member leads when this resolves. */
async function nextNode(commands: UpgradeCommands, left: ReadonlySet<string>): Promise<string> {
  const { leader, members = [] } = (await commands.status()).groups[0] ?? {};
  const [follower] = [...left].filter((node) => node !== leader);
  if (follower !== undefined) return follower;
  const successor = members.find(({ node, role }) => node !== leader && role === 'voter');
  if (successor !== undefined) {
    await commands.transfer(successor.node);
    commands.progress(`${successor.node} leads in place of ${leader}`);
  }
  return leader as string;
}

async function replace(
  commands: UpgradeCommands,
  processes: readonly ProcessEntry[],
): Promise<void> {
  const names = processes.map(({ name }) => name);
  for (const name of names) await commands.stop(name);
  for (const name of names.toReversed()) await commands.start(name);
  await requireReady(commands, `the upgrade stops after ${names.join(' and ')}`);
  commands.progress(`upgraded: ${names.join(', ')}`);
}

async function requireReady(commands: UpgradeCommands, consequence: string): Promise<void> {
  const missing = await commands.untilReady();
  if (missing.length === 0) return;
  throw new CommandError(
    `the cluster is not ready, so ${consequence}: ${missing.join('; ')}. Mend that, and give the command again`,
  );
}
