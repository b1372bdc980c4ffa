/**
 * `kvstore cluster wait [NAME…]` waits until the cluster serves, or until the named nodes and
 * processes are ready. It also waits for a cluster that has not started yet. Ready means:
 *
 *   the cluster   every gateway answers 200 to `/readyz`
 *   consensus     it answers, and follows the leader's log
 *   storage       it serves, and has applied what was committed when it was first checked
 *   gateway       it answers 200 to `/readyz`
 *   nats          it accepts connections
 *   backup        its process runs
 *   a node        its consensus and its storage are ready
 *
 * Consensus and storage are judged by the Raft group's status, which a gateway provides. In the
 * layout `nodes`, one process (`App.node`) is consensus, storage and gateway, and must be ready as
 * all three. That also holds in a wait for the whole cluster, unless the status is refused for lack
 * of credentials.
 */
import { once } from 'node:events';
import { connect } from 'node:net';
import { setTimeout as pause } from 'node:timers/promises';
import { KvError } from '@kvstore/client';
import { type ClusterStatus, faultsOf, type Problem, problemsIn } from '@kvstore/contract';
import { CREDENTIALS_HINT } from './admin-client.ts';
import { App, type ClusterState, type ProcessEntry } from '../files/cluster-file.ts';
import { CommandError } from '../command-error.ts';
import { callGateway } from './call-gateway.ts';
import { takenGatewayPortReason } from './gateway-request.ts';
import { fetchNotReadyReason } from '../cluster/readiness.ts';
import { takenPortReason } from '../cluster/taken-ports.ts';

export type WaitOutcome =
  | { readonly kind: 'ready' }
  /** One entry for each process that is not ready. */
  | { readonly kind: 'late'; readonly missing: readonly string[] }
  | { readonly kind: 'no-cluster' };

export interface WaitRequest {
  /** The nodes and processes to wait for. Empty means the whole cluster. */
  readonly names: readonly string[];
  readonly timeoutMs: number;
}

const REFUSAL_PREFIX = 'the gateways refuse the status request';
const NOT_LISTENING = 'does not accept connections';
const POLL_MS = 100;
const REQUEST_TIMEOUT_MS = 2_000;
const STATUS_TIMEOUTS = { gatewayMs: 1_000, answerMs: REQUEST_TIMEOUT_MS };

type GroupStatus = ClusterStatus['groups'][number];

type StatusResult =
  | {
      readonly kind: 'answered';
      readonly group: GroupStatus;
      readonly problems: readonly Problem[];
    }
  | { readonly kind: 'refused' | 'unanswered'; readonly why: string };

/** `readState` returns the running cluster, if any. Rejects with `CommandError` for an unknown name. */
export async function waitUntilReady(
  { names, timeoutMs }: WaitRequest,
  readState: () => Promise<ClusterState | undefined>,
): Promise<WaitOutcome> {
  const deadline = performance.now() + timeoutMs;
  // By process name, the commit index at its first check. A storage has to reach only that index,
  // so that it does not chase a moving target.
  const targetIndexes = new Map<string, number>();
  for (;;) {
    const state = await readState();
    const reasons = state && (await notReadyReasons(state, names, targetIndexes));
    if (reasons?.length === 0) return { kind: 'ready' };
    if (performance.now() >= deadline) {
      return reasons === undefined ? { kind: 'no-cluster' } : { kind: 'late', missing: reasons };
    }
    await pause(POLL_MS);
  }
}

/** Rejects with `CommandError` if the gateways do not let this command read the status. */
export async function requireStatusAccess(state: ClusterState): Promise<void> {
  const status = await fetchGroupStatus(state);
  if (status.kind === 'refused') throw new CommandError(status.why);
}

/** Returns one line for each awaited process that is not ready, with the reason. */
async function notReadyReasons(
  state: ClusterState,
  names: readonly string[],
  targetIndexes: Map<string, number>,
): Promise<readonly string[]> {
  const processes =
    names.length === 0
      ? state.processes.filter(({ app }) => app === App.gateway || app === App.node)
      : [...new Set(names.flatMap((name) => processesNamed(state, name)))];
  let status = processes.some(isMember) ? await fetchGroupStatus(state) : undefined;
  // If the status is refused, a wait for the whole cluster relies on `/readyz` alone, which takes
  // no credentials.
  if (names.length === 0 && status?.kind === 'refused') status = undefined;
  const reasons = await Promise.all(
    processes.map((each) => notReadyReason(each, state, status, targetIndexes)),
  );
  return reasons.filter((reason) => reason !== undefined);
}

async function notReadyReason(
  entry: ProcessEntry,
  state: ClusterState,
  status: StatusResult | undefined,
  targetIndexes: Map<string, number>,
): Promise<string | undefined> {
  // This comes first, because it is the cause: a process whose port is taken exits at every start.
  const takenPort = takenPortReasonOf(entry, state);
  if (takenPort !== undefined) return `${entry.name}: ${takenPort}`;
  if (entry.state === 'exited') return `${entry.name} is not running`;
  if (status !== undefined && isMember(entry)) {
    const faultInStatus = memberFault(entry, status, targetIndexes);
    if (faultInStatus !== undefined) return `${entry.name}: ${faultInStatus}`;
  }
  // Consensus and storage are judged by the group's status alone. Other processes are checked
  // directly. An `App.node` process also contains a gateway, so it must pass both checks.
  if (entry.app === App.consensus || entry.app === App.storage) return undefined;
  const fault = await serverFault(entry, state);
  return fault === undefined ? undefined : `${entry.name}: ${fault}`;
}

function takenPortReasonOf(
  { name }: ProcessEntry,
  { gateways, nats }: ClusterState,
): string | undefined {
  const server = nats.find((each) => each.name === name);
  if (server?.port_holder === 'other') return takenPortReason(server.url, '--nats-port');
  return takenGatewayPortReason(gateways.filter((each) => (each.node ?? each.name) === name));
}

function isMember({ node }: ProcessEntry): boolean {
  return node !== null;
}

function processesNamed({ processes }: ClusterState, name: string): readonly ProcessEntry[] {
  const found = processes.filter((each) => each.name === name || each.node === name);
  if (found.length > 0) return found;
  const known = new Set([
    ...processes.flatMap(({ node }) => node ?? []),
    ...processes.map((each) => each.name),
  ]);
  throw new CommandError(
    `there is no node or process "${name}"; valid names are ${[...known].join(', ')}`,
  );
}

async function serverFault(
  { name, app }: ProcessEntry,
  { gateways, nats }: ClusterState,
): Promise<string | undefined> {
  if (app === App.backup) return undefined;
  if (app === App.gateway || app === App.node) {
    const gateway = gateways.find((each) => (each.node ?? each.name) === name);
    return gateway === undefined ? 'does not exist' : fetchNotReadyReason(gateway);
  }
  // The only remaining kind of process is a nats-server.
  const { url = '', port_holder: holder } = nats.find((each) => each.name === name) ?? {};
  if (holder === 'none') return NOT_LISTENING;
  const { hostname, port } = new URL(url);
  const socket = connect({ host: hostname, port: Number(port) });
  try {
    await once(socket, 'connect', { signal: AbortSignal.timeout(REQUEST_TIMEOUT_MS) });
    return undefined;
  } catch {
    return NOT_LISTENING;
  } finally {
    socket.destroy();
  }
}

/** The Raft group's status from the first gateway that answers, or why there is none. */
async function fetchGroupStatus({ gateways }: ClusterState): Promise<StatusResult> {
  let failed: StatusResult = {
    kind: 'unanswered',
    why: takenGatewayPortReason(gateways) ?? 'no gateway answers',
  };
  for (const gateway of gateways) {
    try {
      const reply = await callGateway(gateway, 'Status', {}, STATUS_TIMEOUTS);
      const group = reply?.groups?.[0] as GroupStatus | undefined;
      if (reply && group) return { kind: 'answered', group, problems: problemsIn(reply) };
    } catch (error) {
      if (!(error instanceof KvError)) throw error;
      const { status } = error.details;
      if (status === 401 || status === 403) {
        failed = {
          kind: 'refused',
          why: `${REFUSAL_PREFIX} (HTTP ${status}): ${CREDENTIALS_HINT}`,
        };
      } else if (status === 503 && failed.kind === 'unanswered') {
        failed = { kind: 'unanswered', why: error.message };
      }
    }
  }
  return failed;
}

/** Returns why a member's process is not ready, or undefined if it is. */
function memberFault(
  { name, app, node }: ProcessEntry,
  status: StatusResult,
  targetIndexes: Map<string, number>,
): string | undefined {
  if (status.kind !== 'answered') return status.why;
  const { group, problems } = status;
  const member = group.members.find((each) => each.node === node);
  if (member === undefined) return `${node} has not been added yet, or was removed`;
  // An `App.node` process runs both services, so every fault applies to it.
  const fault = faultsOf(problems, member.node).find(
    ({ services }) => app === App.node || services.some((service) => service === app),
  );
  if (fault !== undefined) return `${fault.text}. ${fault.remedy}`;
  if (group.commit_index === null) return 'there is no leader';
  if (app === App.consensus) return undefined;
  const targetIndex = targetIndexes.get(name) ?? group.commit_index;
  targetIndexes.set(name, targetIndex);
  const applied = member.storage?.applied_index ?? 0;
  return applied < targetIndex ? `has applied entry ${applied} of ${targetIndex}` : undefined;
}
