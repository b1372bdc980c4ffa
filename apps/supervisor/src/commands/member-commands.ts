/**
 * Adds and removes members of a running cluster. The supervisor manages the processes, and the
 * cluster manages the membership. Every step is idempotent, so an interrupted command can be run
 * again.
 *
 * `add` starts the processes, adds the member, waits until it is a voter, and then notifies the
 * supervisor. If the command is interrupted before that last step, the next `add` without a name
 * continues with the same node instead of starting another one.
 *
 * `remove` removes the member, then stops its processes.
 *
 * `replace` adds a node under a new name, then removes the lost node. The supervisor remembers the
 * new name until the lost node is gone. In the layout `nodes`, the new node then restarts on the
 * lost node's ports.
 *
 * The other commands here talk only to the cluster: they transfer leadership, set a priority, and
 * list the members.
 */
import { setTimeout as pause } from 'node:timers/promises';
import {
  faultLineOf,
  faultsOf,
  type HeldBack,
  listedProblem,
  type Problem,
  problemsIn,
  STORAGES_BEHIND,
} from '@kvstore/contract';
import { textTable } from '@kvstore/std';
import {
  type AdminClient,
  type Member,
  type Members,
  RefusedRequestError,
} from './admin-client.ts';
import { CommandError } from '../command-error.ts';
import type { GatewayEntry } from '../files/cluster-file.ts';

export interface MemberCommands {
  readonly admin: AdminClient;
  /**
   * Asks the supervisor to spawn a node's processes, and resolves with its name. `replaces` names
   * the node that it will replace, if any. Without `name`, an interrupted addition with the same
   * `replaces` is resumed.
   */
  addNode(name: string | undefined, replaces: string | undefined): Promise<string>;
  /** Notifies the supervisor that an added node has become a voter. */
  notifyNodeAdded(name: string): Promise<void>;
  /**
   * Asks the supervisor to stop a node's processes. Resolves when they have exited, with a
   * description of where the node's data is.
   */
  removeNode(name: string): Promise<string | undefined>;
  gateways(): Promise<readonly Pick<GatewayEntry, 'node' | 'http'>[]>;
  /** Resolves when the node serves. Rejects with `CommandError`. */
  untilReady(node: string): Promise<void>;
  readonly printProgress: (line: string) => void;
}

const POLL_MS = 100;
/**
 * How long to retry transient errors. This is ample: a spawned process normally answers within a
 * second, and an election is even faster.
 */
const TRANSIENT_RETRY_MS = 30_000;
/**
 * How long to wait for the log of a new member (a learner) to advance. Also how long to retry a
 * request that is refused until the storages have flushed.
 */
const STALL_MS_MAX = 120_000;

export async function addMember(
  commands: MemberCommands,
  name: string | undefined,
): Promise<string> {
  const node = await commands.addNode(name, undefined);
  await admit(commands, node);
  await commands.notifyNodeAdded(node);
  return node;
}

async function admit(commands: MemberCommands, node: string): Promise<void> {
  commands.printProgress(`${node} is running; adding it to the members`);
  // Retry, because the node's processes may still be starting.
  await retryTransient(() => commands.admin.members('MemberAdd', { node }));
  await untilVoter(commands, node);
  commands.printProgress(`${node} is a voter`);
}

/**
 * Removes the member and stops its processes. If the node had a gateway, reports what has become of
 * its address: either a replacement node has taken it over, or clients must use the other gateways.
 */
export async function removeMember(commands: MemberCommands, node: string): Promise<void> {
  const { members } = await retryTransient(() => commands.admin.members('MemberList', {}));
  if (members.some((each) => each.node === node)) {
    await retryTransient(() => commands.admin.members('MemberRemove', { node }));
    commands.printProgress(`${node} is no longer a member`);
  }
  const gatewaysBefore = await commands.gateways();
  const dataLocation = await commands.removeNode(node);
  commands.printProgress(`${node} has ended; ${dataLocation ?? 'its data is kept below removed/'}`);
  const removedGateway = gatewaysBefore.find((each) => each.node === node);
  if (removedGateway === undefined) return;
  const remaining = (await commands.gateways()).filter((each) => each.node !== node);
  const successor = remaining.find(({ http }) => http === removedGateway.http)?.node;
  if (successor !== undefined) {
    await commands.untilReady(successor);
    commands.printProgress(
      `${successor} has restarted on the ports of ${node}: ${removedGateway.http}`,
    );
    return;
  }
  const others = remaining.map(({ http }) => http);
  commands.printProgress(
    `${removedGateway.http} no longer answers; give clients and KVSTORE_ENDPOINTS these addresses: ${others.join(',')}`,
  );
}

export async function replaceMember(commands: MemberCommands, node: string): Promise<void> {
  const replacement = await commands.addNode(undefined, node);
  await admit(commands, replacement);
  await removeMember(commands, node);
  commands.printProgress(`${replacement} has replaced ${node}`);
}

export async function transferLeadership(commands: MemberCommands, node: string): Promise<void> {
  const members = await retryTransient(() => commands.admin.members('LeaderTransfer', { node }));
  commands.printProgress(`${members.leader ?? node} leads`);
  for (const line of leadershipForecast(members)) commands.printProgress(line);
}

export async function setPriority(
  commands: MemberCommands,
  node: string,
  priority: number,
): Promise<void> {
  const members = await retryTransient(() =>
    commands.admin.members('MemberPriority', { node, priority }),
  );
  commands.printProgress(`the priority of ${node} is ${priority}`);
  const lines = leadershipForecast(members);
  if (lines.length === 0) {
    const { leader } = members;
    commands.printProgress(
      leader ? `${leader} remains the leader` : 'the cluster has no leader now',
    );
  }
  for (const line of lines) commands.printProgress(line);
}

/**
 * Describes each member whose priority is higher than the leader's: when it will take over, or why
 * it cannot.
 */
function leadershipForecast({ leader, members }: Members): readonly string[] {
  return members.flatMap(({ node, priority, leads_in_seconds: seconds, held_back: heldBack }) => {
    const priorityPhrase = `has priority ${priority}, which is higher than that of ${leader}`;
    if (typeof seconds === 'number')
      return `${node} ${priorityPhrase}: it becomes leader in ${seconds} s, if it keeps up`;
    return typeof heldBack === 'string'
      ? `${node} ${priorityPhrase}, but ${HELD_BACK_PHRASES[heldBack]}`
      : [];
  });
}

const HELD_BACK_PHRASES: Readonly<Record<HeldBack, string>> = {
  silent: 'does not answer',
  lags: 'lags',
  'disk-full': 'its disk is full',
  learner: 'does not vote yet',
};

export async function listMembers(admin: AdminClient): Promise<string> {
  const [members, status] = await Promise.all([admin.members('MemberList', {}), admin.status()]);
  return membersTable(members, problemsIn(status));
}

/** Lists the problems below the table. */
export function membersTable({ leader, members }: Members, problems: readonly Problem[]): string {
  const rows = members
    .toSorted((a, b) => a.node.localeCompare(b.node, 'en', { numeric: true }))
    .map((each) => [
      each.node,
      each.change === null ? each.role : `${each.role} (${each.change})`,
      each.node === leader ? 'leader' : leadsWhen(each),
      String(each.priority),
      String(each.match_index),
      healthOf(each, problems),
    ]);
  const table = textTable([['NODE', 'ROLE', 'LEADS', 'PRIORITY', 'LOG', 'HEALTHY'], ...rows]);
  return table + problems.map((each) => `${listedProblem(each)}\n`).join('');
}

function leadsWhen({ leads_in_seconds: seconds, held_back: heldBack }: Member): string {
  if (typeof seconds === 'number') return `in ${seconds} s`;
  return typeof heldBack === 'string' ? `no: ${HELD_BACK_PHRASES[heldBack]}` : '-';
}

function healthOf({ node, healthy }: Member, problems: readonly Problem[]): string {
  const fault = faultLineOf(faultsOf(problems, node));
  if (fault !== undefined) return `no: ${fault}`;
  return healthy ? 'yes' : 'no';
}

/** Retries while the error is transient. Every request is idempotent. */
export async function retryTransient<T>(request: () => Promise<T>): Promise<T> {
  const beganAt = performance.now();
  for (;;) {
    try {
      return await request();
    } catch (error) {
      if (!(error instanceof RefusedRequestError)) throw error;
      if (performance.now() - beganAt >= retryPeriodMsFor(error)) throw error;
      await pause(POLL_MS);
    }
  }
}

/** How long to retry after this error. */
function retryPeriodMsFor({ code, reason }: RefusedRequestError): number {
  if (reason === STORAGES_BEHIND) return STALL_MS_MAX;
  return TRANSIENT_CODES.has(code) ? TRANSIENT_RETRY_MS : 0;
}

const TRANSIENT_CODES: ReadonlySet<string> = new Set([
  'UNAVAILABLE',
  'NO_LEADER',
  'OVERLOADED',
  'COMMIT_UNKNOWN',
]);

async function untilVoter({ admin, printProgress }: MemberCommands, node: string): Promise<void> {
  let reachedIndex = -1;
  let logAdvancedAt = performance.now();
  for (;;) {
    const member = await findMember(admin, node);
    // `change` is the member's pending membership change, such as "joining".
    if (member?.role === 'voter' && member.change === null) return;
    if (member !== undefined && member.match_index > reachedIndex) {
      reachedIndex = member.match_index;
      logAdvancedAt = performance.now();
      if (reachedIndex > 0) printProgress(`${node} has the log up to entry ${reachedIndex}`);
    }
    if (performance.now() - logAdvancedAt > STALL_MS_MAX) {
      throw new CommandError(
        `${node} is a learner and makes no progress: see its log; it becomes a voter as soon as it has caught up`,
      );
    }
    await pause(POLL_MS);
  }
}

/** Returns undefined if the node is not a member, or after a transient error, as when there is no leader. */
async function findMember(admin: AdminClient, node: string): Promise<Member | undefined> {
  try {
    const { members } = await admin.members('MemberList', {});
    return members.find((each) => each.node === node);
  } catch (error) {
    if (error instanceof RefusedRequestError && TRANSIENT_CODES.has(error.code)) return undefined;
    throw error;
  }
}
