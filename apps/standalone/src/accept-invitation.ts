/**
 * Joins a cluster through a running node or gateway, and stores its reply, the invitation. An
 * invitation has this node's name, the cluster secret and the addresses of the other nodes. The
 * addresses go to `<data>/<node>/peers.json`.
 *
 * A join has these steps:
 *   1. `checkJoin` refuses a directory that has data, or an address that others cannot reach.
 *   2. Each attempt (`tryToJoin`) compares the master keys, requests an invitation, and stores it.
 *   3. `acceptInvitation` repeats the attempt while the gateways are silent or unavailable.
 */
import { existsSync, mkdirSync, writeFileSync } from 'node:fs';
import { join, resolve } from 'node:path';
import { setTimeout as pause } from 'node:timers/promises';
import type { LinkEndpoint } from '@kvstore/bus';
import { type Config, keepDataOutOfGit, STANDALONE_FOLDER } from '@kvstore/config';
import { NodeDisk } from '@kvstore/disk';
import { askGateway } from '@kvstore/gateway';
import { StartError } from '@kvstore/lifecycle';
import { requireMasterKey, secretReceiver, type ServiceStart, writePeers } from '@kvstore/process';
import { isLoopback, isNodeId, parseHostPort, reachableHost, withoutBrackets } from '@kvstore/std';
import { LateDataDetector } from './founding/late-data.ts';
import { ownEndpoint } from './own-endpoint.ts';

interface Invitation {
  readonly node: string;
  readonly cluster: string;
  readonly inviter: string;
  /** The link address of each node, as `name=host:port`. */
  readonly peers: readonly string[];
  readonly sealed_secret: string;
}

export type JoinContext = Pick<ServiceStart, 'config' | 'log' | 'keyring'>;

const INVITATION_ROUTE = '/api/v1/admin/invitations';
const ENCRYPTION_ROUTE = '/api/v1/admin/encryption';
const FIRST_ANSWER_TIMEOUT_MS = 60_000;
/**
 * The timeout for the invitation, counted from the first response. The timeout is long because a
 * standalone node must restart as a cluster member and raise its feature level before it can
 * invite. A session left by a stopped gateway can delay that rise by a minute.
 */
const INVITATION_TIMEOUT_MS = 180_000;
const PAUSE_MS = 500;
/** The statuses that are retried: no answer (0), unavailable and timed out. */
const RETRYABLE_STATUSES = new Set([0, 503, 504]);
const UNAUTHENTICATED = 401;
const WARN_AFTER_MS = 3_000;
const JOIN_REMEDY = 'Point --join at a running node, or at a gateway of its cluster.';
const RETRY_REMEDY =
  'Start this node again when `kvstore status` shows that the cluster is healthy.';
const TOKEN_REMEDY = 'Pass the token file of the cluster with --auth-token-file.';

/** Why a gateway has not let this node in yet. */
interface JoinPending {
  /** True if the gateway did not answer at all. */
  readonly isUnreachable: boolean;
  readonly problem: string;
}

/** Asks the gateways in turn, for a limited time. Throws `StartError`. */
export async function acceptInvitation(
  joining: JoinContext,
  addresses: readonly string[],
): Promise<void> {
  const { config, log } = joining;
  log.event('info', `asking ${addresses.join(', ')} to let this node in`);
  const beganMs = performance.now();
  let firstAnswerAtMs: number | undefined;
  const warnedAddresses = new Set<string>();
  const lateData = new LateDataDetector(resolve(config.dataDir));
  for (;;) {
    for (const address of addresses) {
      const pending = await tryToJoin(joining, address, () => ownEndpoint(config), lateData);
      if (pending === undefined) return;
      lateData.requireNone();
      const nowMs = performance.now();
      if (!pending.isUnreachable) firstAnswerAtMs ??= nowMs;
      if (
        pending.isUnreachable &&
        nowMs - beganMs > WARN_AFTER_MS &&
        !warnedAddresses.has(address)
      ) {
        warnedAddresses.add(address);
        log.event('warn', `no answer from ${address} yet: ${pending.problem}`, {
          remedy: 'start that node, with --host and an address that this machine reaches',
        });
      }
      const deadlineMs =
        firstAnswerAtMs === undefined
          ? beganMs + FIRST_ANSWER_TIMEOUT_MS
          : firstAnswerAtMs + INVITATION_TIMEOUT_MS;
      if (nowMs > deadlineMs) {
        throw joinRefusedError(
          address,
          pending.problem,
          pending.isUnreachable ? JOIN_REMEDY : RETRY_REMEDY,
        );
      }
    }
    await pause(PAUSE_MS);
  }
}

/**
 * Makes one attempt to join. Resolves with undefined when the node has joined. `chooseOwnEndpoint`
 * chooses the address at which other nodes reach this one. Throws `StartError` if another attempt
 * would not help.
 */
export async function tryToJoin(
  { config, keyring }: JoinContext,
  address: string,
  chooseOwnEndpoint: () => Promise<LinkEndpoint>,
  lateData: LateDataDetector,
): Promise<JoinPending | undefined> {
  const dataDir = resolve(config.dataDir);
  await checkSameMasterKey(config, address, keyring);
  // The gateway encrypts the cluster secret with this one-time public key.
  const receiver = secretReceiver();
  const { status, body, problem } = await askGateway(config, new URL(INVITATION_ROUTE, address), {
    public_key: receiver.publicKey,
  });
  if (RETRYABLE_STATUSES.has(status)) return { isUnreachable: status === 0, problem };
  if (status !== 200) throw joinErrorForStatus(status, address, problem);
  const invitation = JSON.parse(body) as Invitation;
  const { node, cluster, sealed_secret: sealed } = invitation;
  const secret = receiver.open(sealed);
  if (secret === undefined || !isNodeId(node))
    throw joinRefusedError(address, 'its response is malformed');
  const endpoints = peerEndpointsOf(invitation, address);
  endpoints.set(node, await chooseOwnEndpoint());
  // A restore or a copy may have begun during the requests.
  const arrived = lateData.check();
  if (arrived !== undefined) return { isUnreachable: false, problem: arrived.cause };
  refuseExistingData(dataDir);
  mkdirSync(join(dataDir, node), { recursive: true, mode: 0o700 });
  keepDataOutOfGit(dataDir, node);
  if (config.clusterSecret === undefined) {
    writeFileSync(join(dataDir, 'cluster-secret'), secret, { mode: 0o600, flush: true });
  }
  // Write this file last, because it marks the join as complete for the next start.
  await writePeers(new NodeDisk(join(dataDir, node)), { cluster, endpoints });
  return undefined;
}

/** Returns each node's link address. `address` is the URL at which the inviter was reached. */
function peerEndpointsOf(
  { inviter, peers }: Invitation,
  address: string,
): Map<string, LinkEndpoint> {
  return new Map(
    peers.map((each) => {
      const [name = '', text = ''] = each.split('=');
      const endpoint = parseHostPort(text);
      if (endpoint === undefined) throw joinRefusedError(address, 'its response is malformed');
      // The inviting node may list itself with a wildcard host. Use the host at which it was just
      // reached instead.
      const fallbackHost =
        name === inviter ? withoutBrackets(new URL(address).hostname) : endpoint.host;
      return [name, { ...endpoint, host: reachableHost(endpoint.host, fallbackHost) }] as const;
    }),
  );
}

/** Throws `StartError` if the local data or configuration rules out joining. */
export function checkJoin(config: Config): void {
  if (config.join === undefined) return;
  refuseExistingData(resolve(config.dataDir));
  for (const address of config.join) refuseLoopback(config, address);
}

/**
 * Throws `StartError` if the directory belongs to a standalone store, or to a local cluster run by
 * the supervisor.
 */
function refuseExistingData(dataDir: string): void {
  const markerPaths = [join(dataDir, STANDALONE_FOLDER, 'identity.json'), join(dataDir, 'cluster')];
  if (!markerPaths.some((path) => existsSync(path))) return;
  throw new StartError(
    'CONFIGURATION',
    `join is set, and ${dataDir} has data already`,
    'To serve that data, as after kvstore recover, remove `join` (--join, KVSTORE_JOIN). ' +
      'To join the cluster instead, keep that data, and give the new node a data directory of its own: --data-dir DIR.',
  );
}

/**
 * Rejects a loopback address when joining a remote cluster, whose nodes would look for this node on
 * their own machines.
 */
function refuseLoopback({ linkHost, host }: Config, address: string): void {
  const ownHost = linkHost ?? host;
  if (!isLoopback(ownHost) || isLoopback(withoutBrackets(new URL(address).hostname))) return;
  throw new StartError(
    'CONFIGURATION',
    `this node listens on ${ownHost} only, where nodes on other machines cannot reach it`,
    'Specify an address of this machine with --host, or with --link-host if clients should not reach it there.',
  );
}

/**
 * Checks that this node has the cluster's master key. The check comes first, because an invitation
 * uses up a node name, and accepting one writes files. The check is skipped if the gateway does not
 * answer, because consensus repeats it later.
 */
async function checkSameMasterKey(
  config: Config,
  address: string,
  keyring: JoinContext['keyring'],
): Promise<void> {
  const { status, body } = await askGateway(config, new URL(ENCRYPTION_ROUTE, address));
  if (status !== 200) return;
  for (const { node: member, master_key: masterKey } of processesIn(body)) {
    if (masterKey) requireMasterKey(keyring, { node: 'this node', member, masterKey });
  }
}

/**
 * Returns an empty list if the body is not a gateway's answer. The invitation request then reports
 * the problem.
 */
function processesIn(body: string): readonly { node: string; master_key?: string | null }[] {
  try {
    return [...(JSON.parse(body) as { processes: [] }).processes];
  } catch {
    return [];
  }
}

export function joinErrorForStatus(status: number, address: string, problem: string): StartError {
  return joinRefusedError(
    address,
    problem,
    status === UNAUTHENTICATED ? TOKEN_REMEDY : JOIN_REMEDY,
  );
}

function joinRefusedError(address: string, cause: string, remedy = JOIN_REMEDY): StartError {
  return new StartError('CONFIGURATION', `${address} does not let this node in: ${cause}`, remedy);
}
