/**
 * Decides whether this member may take part in the cluster. That is allowed in three cases:
 *   - The member's data directory already belongs to the cluster. The other nodes are asked to
 *     confirm that only if this member is a founder, and the configured members differ from the
 *     recorded founders.
 *   - The member founds the cluster now, with all other initial members.
 *   - An existing cluster has admitted the member.
 *
 * Otherwise the member waits without a timeout, and reports why. Its name may have been used with
 * another disk, and voting too early could contradict that disk's votes and acknowledgements.
 *
 * Before founding, a member first waits for an answer from every known node, even those that are
 * not initial members, because some of them may already form a cluster. If none has reported a
 * cluster after `PEERS_WAIT_MS`, answers from the initial members (`context.nodes`) are enough.
 *
 * With `wait_for_init`, that wait has no limit, and a cluster is founded only while `kvstore init`
 * requests it.
 */
import {
  type Bus,
  clusterIdOf,
  ControlOperation,
  type FoundingStatus,
  type FrameCodec,
  requestHello,
  type MemberHello,
  type Subjects,
} from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { Self } from '@kvstore/nest-kit';
import { type NodeContext, requireMemberKeys } from '@kvstore/process';
import {
  decideFounding,
  decideRejoin,
  type FoundingDecision,
  type RejoinDecision,
} from '@kvstore/sequencer';
import { assert, assertNever, isLaunchedByStart, type NodeId } from '@kvstore/std';
import type { Consensus } from './consensus.ts';
import { howToReplace, howToReturn } from './how-to-replace.ts';

export interface FoundingOptions {
  readonly context: NodeContext;
  /** The nodes that a member with an empty disk asks: those of `initial_cluster` and `peers`. */
  readonly knownNodes: readonly NodeId[];
  readonly waitsForInit: boolean;
  /** Further nodes to ask, which may become known at any time. */
  readonly discovery?: { readonly nodes: readonly NodeId[] } | undefined;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly self: Self;
  readonly log: EventLog;
  readonly consensus: Pick<
    Consensus,
    | 'awaitsFirstAnswer'
    | 'logEncryption'
    | 'founding'
    | 'foundedBy'
    | 'hasRemovedName'
    | 'lastInitRequest'
  >;
}

const REPLY_TIMEOUT_MS = 500;
const POLL_MS = 100;
/**
 * The interval at which a reason for waiting that is normal at startup may be logged. Other reasons
 * are logged at once. An unchanged reason is not repeated.
 */
const NOTICE_INTERVAL_MS = 10_000;
/**
 * The delay of the first notice with `wait_for_init`, where waiting is normal at first: Compose and
 * Helm start the other nodes, and then run `kvstore init`.
 */
const INIT_NOTICE_MS = 60_000;
/**
 * How long founders wait for known nodes that are not founders. The wait is limited, because those
 * nodes may be started only after the cluster is up.
 */
const PEERS_WAIT_MS = 30_000;
/**
 * How long a request of `kvstore init` stays valid. The command repeats its request while it runs.
 * The short validity prevents a cluster from being founded after the command has given up.
 */
const INIT_VALID_MS = 2_000;

/**
 * Resolves with the cluster's id when this member durably belongs to it. Throws `StartError` if
 * this member does not have the cluster's master key.
 */
export async function foundOrJoinCluster(options: FoundingOptions): Promise<string> {
  const { knownNodes } = options;
  const { directory, node, nodes: initialMembers, clock } = options.context;
  const expectsInit = options.waitsForInit && directory.identity.clusterId === undefined;
  const logWaiting = waitingLogger(options, expectsInit ? INIT_NOTICE_MS : NOTICE_INTERVAL_MS);
  if (expectsInit)
    options.log.event('info', `${node} has no data: it waits to found or join a store`);
  let requireAllUntilMs = options.waitsForInit ? Infinity : clock.monotonicMs() + PEERS_WAIT_MS;
  for (;;) {
    const requiredNodes = clock.monotonicMs() < requireAllUntilMs ? knownNodes : initialMembers;
    const decision = await decide(options, requiredNodes);
    const hasEnoughAnswers = decision.kind !== 'wait';
    if (hasEnoughAnswers) {
      options.consensus.awaitsFirstAnswer = false;
      // A node may have reported an existing cluster. If that node later stops answering, this
      // member must not found a second one. So from now on, all known nodes must answer.
      requireAllUntilMs = Infinity;
    }
    // The member may take part. A decision has `founders` if the member founds a cluster or was
    // admitted to one. 'ours' means that its data directory already belongs to this cluster.
    if ('founders' in decision || decision.kind === 'ours') {
      await options.consensus.logEncryption.encryptIfNew();
      if ('founders' in decision) {
        await directory.recordFoundedCluster(clusterIdOf(decision.founders), decision.founders);
      }
      await directory.markEstablished();
      options.consensus.founding = undefined;
      assert(
        directory.identity.clusterId !== undefined,
        'a member of a cluster must know the cluster id',
      );
      return directory.identity.clusterId;
    }
    options.consensus.founding = statusOf(decision);
    options.consensus.hasRemovedName ||=
      decision.kind === 'name-is-taken' && decision.isRemoved === true;
    logWaiting(decision);
    await new Promise((resolve) => setTimeout(resolve, POLL_MS));
  }
}

/**
 * Returns a function that logs the reason for waiting when it changes. A reason that is normal at
 * startup is logged only when a notice is due: after `firstNoticeMs`, and then at intervals.
 */
function waitingLogger(
  { context, log }: FoundingOptions,
  firstNoticeMs: number,
): (decision: WaitingDecision) => void {
  const { directory, node, clock } = context;
  const { identity } = directory;
  let noticeAtMs = clock.monotonicMs() + firstNoticeMs;
  let loggedKind: string | undefined;
  return (decision) => {
    const isNoticeDue = clock.monotonicMs() >= noticeAtMs;
    if (isNoticeDue) noticeAtMs += NOTICE_INTERVAL_MS;
    if (decision.kind === loggedKind) return;
    const isNormalAtStartup = decision.kind === 'wait' || decision.kind === 'needs-init';
    if (isNormalAtStartup && !isNoticeDue) return;
    loggedKind = decision.kind;
    logDecision(log, node, decision, Object.keys(identity.founders ?? {}));
  };
}

/**
 * Runs one round of questions to the other nodes, unless the data directory alone settles the
 * decision. `requiredNodes` lists the nodes that must answer before a cluster is founded.
 */
async function decide(
  options: FoundingOptions,
  requiredNodes: readonly NodeId[],
): Promise<FoundingDecision | RejoinDecision> {
  const { directory, node, nodes } = options.context;
  const { identity } = directory;
  if (identity.clusterId === undefined) {
    const nodesToAsk = new Set([...options.knownNodes, ...(options.discovery?.nodes ?? [])]);
    const answers = await askOthers(options, [...nodesToAsk]);
    // Throw unless this member's master key can read what the other nodes encrypt.
    await requireMemberKeys(answers, options.context);
    const init = runningInitId(options);
    const mayFound = !options.waitsForInit || init !== undefined;
    const decision = decideFounding(node, identity.disk, nodes, answers, requiredNodes, mayFound);
    if (decision.kind === 'found') options.consensus.foundedBy = init;
    return decision;
  }
  // The data directory already belongs to a cluster. First try to decide without any answers.
  const localDecision = decideRejoin(node, identity, nodes, new Map());
  if (localDecision.kind === 'ours') return localDecision;
  return decideRejoin(node, identity, nodes, await askOthers(options, nodes));
}

/**
 * Returns the id of the running `kvstore init` command, or undefined if no such command has sent a
 * request within `INIT_VALID_MS`.
 */
function runningInitId({
  consensus: { lastInitRequest },
  context,
}: FoundingOptions): string | undefined {
  if (lastInitRequest === undefined) return undefined;
  return context.clock.monotonicMs() - lastInitRequest.atMs < INIT_VALID_MS
    ? lastInitRequest.id
    : undefined;
}

async function askOthers(
  { context, bus, frames, subjects, self }: FoundingOptions,
  nodes: readonly NodeId[],
): Promise<ReadonlyMap<NodeId, MemberHello>> {
  const answers = new Map<NodeId, MemberHello>();
  const others = nodes.filter((other) => other !== context.node);
  await Promise.all(
    others.map(async (other) => {
      const subject = subjects.control('consensus', other, ControlOperation.hello);
      const hello = await requestHello(bus, frames, subject, self.process, REPLY_TIMEOUT_MS);
      if (hello?.member !== undefined) answers.set(other, hello.member);
    }),
  );
  return answers;
}

type WaitingDecision = Exclude<
  FoundingDecision | RejoinDecision,
  { kind: 'found' | 'admitted' | 'ours' }
>;

function statusOf(decision: WaitingDecision): FoundingStatus {
  if (decision.kind === 'wait') return { missing: decision.missing };
  if (decision.kind === 'needs-init') return { missing: [] };
  const isNameTaken = decision.kind === 'name-is-taken';
  return { missing: [], clusterAt: decision.reporter, ...(isNameTaken && { isNameTaken }) };
}

function logDecision(
  log: EventLog,
  node: NodeId,
  decision: WaitingDecision,
  founders: readonly string[],
): void {
  switch (decision.kind) {
    case 'wait': {
      const missing = decision.missing.join(', ');
      const cause = `initial_cluster is not ${founders.join(',')}, which founded the cluster of this data directory`;
      const from = missing || 'any node that belongs to a cluster';
      log.event('warn', `waiting for a cluster: no answer from ${from}`, {
        ...(founders.length > 0 && { cause }),
        remedy: 'start the missing nodes, with the same cluster_secret and initial_cluster',
      });
      return;
    }
    case 'needs-init':
      log.event('warn', 'waiting for kvstore init: no node has data', {
        remedy:
          'run kvstore init once to found a new, empty store; if there was one before, give the nodes their data directories back, or restore a backup (kvstore docs backups)',
      });
      return;
    case 'foreign':
      log.event(
        'error',
        `the data directory of ${node} belongs to a cluster that ${founders.join(', ')} founded, and ` +
          `${decision.reporter} belongs to another one: this member does not take part`,
        {
          remedy:
            'keep the data directories of both: start this member with its own directory and initial_cluster, or stop the node that was started by mistake',
        },
      );
      return;
    case 'not-a-member':
      // A node launched by `kvstore start` requests its own admission.
      if (isLaunchedByStart(process.env)) {
        log.event('info', `${node} asks to be added to the cluster`);
        return;
      }
      log.event('warn', `${node} is not a member of the cluster yet: it waits to be added`, {
        remedy: `POST /api/v1/admin/members {"node":"${node}"} at a gateway`,
      });
      return;
    case 'name-is-taken':
      log.event(
        'error',
        `the data directory of ${node} is new, but ${decision.reporter} knows a cluster in which another ` +
          'disk had this name, or it was removed: this member does not take part',
        {
          ...(decision.isRemoved && { cause: `${node} was removed from the cluster` }),
          remedy: decision.isRemoved ? howToReturn(node) : howToReplace(node),
        },
      );
      return;
    default:
      assertNever(decision);
  }
}
