/**
 * Decides whether a node may be stopped now.
 *
 * Invariant: a voter may be stopped only if the other voters that are fit form a majority. A voter
 * is fit if its consensus and storage are healthy, and both have reached the entry at which the
 * leader's log ended when the check began. Its disk must not be full either.
 */
import { isDirectoryFault, memberFaults, type MemberHealth } from './member-faults.ts';
import { faultLineOf } from './problems.ts';
import { LEVEL_FLOOR, type ProcessWarning } from './status.ts';

export interface StopVerdict {
  readonly can_stop: boolean;
  /** Empty if the node may be stopped. */
  readonly reasons: readonly string[];
  readonly warnings: readonly string[];
}

type Maybe<Value> = Value | null | undefined;

/** The fields of `Members` that the check reads. */
interface MemberListing {
  readonly leader?: Maybe<string>;
  readonly members?: readonly {
    readonly node?: string;
    readonly role?: string;
    readonly change?: Maybe<string>;
    readonly match_index?: number;
  }[];
}

type Report = MemberHealth & {
  readonly match_index?: Maybe<number>;
  readonly storage?: Maybe<{ readonly applied_index?: number }>;
};

/** The fields of `StatusResponse` that the check reads. */
interface Status {
  /** The warnings of the node that is to be stopped. */
  readonly ownWarnings?: readonly ProcessWarning[];
  readonly capacity?: readonly {
    readonly node?: string;
    readonly resource?: string;
    readonly used_percent?: number;
  }[];
  readonly groups?: readonly { readonly members?: readonly Report[] }[];
  readonly backups?: Maybe<{ readonly node?: Maybe<string>; readonly standby?: readonly string[] }>;
}

export interface StopEvidence {
  /** The leader's list of the members, or undefined if no leader answers. */
  readonly list: MemberListing | undefined;
  /** Fetches the members' current status. */
  readonly status: () => Promise<Status>;
  readonly pause: (ms: number) => Promise<unknown>;
}

/**
 * The pauses before the status is fetched again. Under load a follower always trails the leader,
 * and needs time to reach the position that the leader had when the check began.
 */
const PAUSES_MS = [250, 1_000];

/** Resolves with undefined if `node` is not a member. */
export async function checkStop(
  node: string,
  { list, status, pause }: StopEvidence,
): Promise<StopVerdict | undefined> {
  if (list === undefined) {
    const reasons = ['No leader answers, so no node can be stopped safely. See `kvstore status`.'];
    return { can_stop: false, reasons, warnings: [] };
  }
  const { members = [] } = list;
  if (!members.some((each) => each.node === node)) return undefined;
  // The end of the leader's log, which a voter must reach to be fit. No member is ahead of the
  // leader, so take the highest `match_index`.
  const targetIndex = Math.max(...members.map((each) => each.match_index ?? 0));
  const isCatchingUp = (report: Report): boolean =>
    memberFaults(report).length === 0 && reachedIndexOf(report) < targetIndex;
  let latestStatus = await status();
  for (const ms of PAUSES_MS) {
    if (!reportsIn(latestStatus).some(isCatchingUp)) break;
    await pause(ms);
    latestStatus = await status();
  }
  return decideVerdict(node, list, latestStatus, targetIndex);
}

/**
 * Why the store with this status cannot be upgraded while it runs. Its own gateways do not know
 * this version's floor, so whoever upgrades it has to check.
 */
export function rollingUpgradeObstacle(status: { readonly feature_level?: Maybe<number> }) {
  // The first release reports no level.
  const { feature_level: level = 1 } = status;
  if (level === null) return 'No storage has reported the feature level of the store.';
  if (level >= LEVEL_FLOOR) return undefined;
  return `The store has feature level ${level}, and a rolling upgrade needs ${LEVEL_FLOOR}, that of the previous release. Stop the whole store, upgrade every process, and start it without feature_level_limit.`;
}

/** Undefined if the member is healthy, has reached the entry `targetIndex`, and has disk space. */
export function whyUnfit(node: string | undefined, status: Status, targetIndex: number) {
  return unfitReason(reportOf(node, status), targetIndex) ?? fullDiskFaultOf(node, status);
}

/**
 * Refuses the stop in any of these cases:
 *   - a voter is being removed
 *   - the other fit voters do not form a majority
 *   - the node could not start again because of its master key, a secret file or its TLS files
 *
 * The faults of other voters are listed as reasons if the stop is refused, and otherwise as
 * warnings.
 */
function decideVerdict(
  node: string,
  list: MemberListing,
  status: Status,
  targetIndex: number,
): StopVerdict {
  const { members = [] } = list;
  const voters = members.filter(({ role }) => role === 'voter').map((each) => each.node);
  const otherVoters = voters.filter((each) => each !== node);
  const faultLines = (name: string | undefined): readonly string[] => {
    const fault = whyUnfit(name, status, targetIndex);
    return fault === undefined ? [] : [`${name}: ${fault}.`];
  };
  const faultsOfOthers = otherVoters.flatMap(faultLines);
  const fitCount = otherVoters.length - faultsOfOthers.length;
  const majority = Math.floor(voters.length / 2) + 1;
  const reasons: string[] = [];
  if (members.some(({ change }) => change === 'leaving')) {
    reasons.push('The voters are changing. Try again in a moment.');
  } else if (otherVoters.length < majority) {
    // The other voters are too few for a majority even if all are fit. That happens only with one
    // or two voters.
    reasons.push(`With fewer than 3 voters, the store is unavailable while ${node} is down.`);
  } else if (voters.includes(node) && fitCount < majority) {
    const shortfallText = `${fitCount} of ${voters.length} voters would work, and writes need ${majority}`;
    reasons.push(`Without ${node}, ${shortfallText}.`);
  }
  const obstacles = status.ownWarnings?.filter(
    ({ topic, blocksRestart }) => topic === 'master-key' || blocksRestart,
  );
  for (const text of new Set(obstacles?.map((each) => each.text)))
    reasons.push(`${node} would not be able to start again, because ${text}`);
  const leadsOthers = otherVoters.length > 0 && list.leader === node;
  const warnings = stopWarningsOf(node, leadsOthers, status);
  return reasons.length === 0
    ? { can_stop: true, reasons, warnings: [...faultLines(node), ...faultsOfOthers, ...warnings] }
    : { can_stop: false, reasons: [...reasons, ...faultsOfOthers], warnings };
}

function unfitReason(report: Report, targetIndex: number): string | undefined {
  const reached = reachedIndexOf(report);
  const fault = faultLineOf(memberFaults(report));
  if (fault !== undefined) return fault;
  const isBehind = reached < targetIndex;
  if (!isBehind) return undefined;
  return report.match_index
    ? `lags, at entry ${reached} of ${targetIndex}`
    : 'no leader has confirmed its log yet';
}

/**
 * Returns a fault if the node's disk is full. The health report does not cover this case, because a
 * member with a full disk reports itself healthy until its log needs a new file.
 */
function fullDiskFaultOf(node: string | undefined, { capacity = [] }: Status): string | undefined {
  const disk = capacity.find((each) => each.node === node && each.resource === 'storage');
  return (disk?.used_percent ?? 0) >= 100 ? 'has no free disk space' : undefined;
}

function stopWarningsOf(node: string, leadsOthers: boolean, status: Status): readonly string[] {
  const fileWarnings = status.ownWarnings?.filter(
    ({ topic, blocksRestart }) => (topic === 'secrets' || topic === 'tls') && !blocksRestart,
  );
  const warnings = [
    ...new Set(fileWarnings?.map(({ text }) => `Before ${node} starts again, note that ${text}.`)),
  ];
  if (isDirectoryFault(reportOf(node, status).fault)) {
    warnings.push(
      `${node} has lost its data directory, and cannot start again with its data. If no other member has the data, run \`kvstore export\` first.`,
    );
  }
  if (leadsOthers) {
    warnings.push(
      `${node} is the leader, so writes pause for an election. To avoid that, run \`kvstore leader transfer\` first.`,
    );
  }
  const { node: backupNode, standby = [] } = status.backups ?? {};
  if (backupNode === node) {
    const takeoverText = standby.length === 0 ? '' : `, or ${standby.join(' or ')} takes over`;
    warnings.push(`${node} makes the backups. They pause until it is back${takeoverText}.`);
  }
  return warnings;
}

function reportsIn({ groups }: Status): readonly Report[] {
  return groups?.[0]?.members ?? [];
}

function reportOf(node: string | undefined, status: Status): Report {
  return reportsIn(status).find((each) => each.node === node) ?? {};
}

/** The last entry that is both durable in the member's log and applied by its storage. */
function reachedIndexOf({ match_index: match, storage }: Report): number {
  return Math.min(match ?? 0, storage?.applied_index ?? 0);
}
