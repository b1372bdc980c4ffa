/**
 * The entries of the status's list `problems`, and the level and remedy of each code. The gateway
 * decides which ones apply (`statusProblems`). docs/reference/health.md says what each code means.
 */

type ProblemLevel = 'critical' | 'warning';
export type MemberService = 'consensus' | 'storage';
export type ProblemCode = keyof typeof REMEDIES;

export interface Problem {
  readonly code: ProblemCode;
  readonly level: ProblemLevel;
  /** The affected member or gateway. Absent if the problem concerns the whole store. */
  readonly member?: string | null | undefined;
  /** The member's services that the problem makes unhealthy. */
  readonly services: readonly MemberService[];
  /** The name of the affected sink or namespace. */
  readonly subject?: string | null | undefined;
  /** Has no final period, so that it also fits into a table. */
  readonly text: string;
  readonly remedy: string;
}

const CHECK_DISK = 'Check its disk and `dmesg`. If the disk does not recover, replace the member.';
const PUT_BACK =
  'Do not restart it before the original directory is back. If that is lost, see `kvstore docs recovery`.';
const FREE_SPACE = 'Enlarge the disk, or free space on it. Files of other programs count too.';

/** The default remedies. A problem that knows more about its cause brings its own. */
const REMEDIES = {
  'no-leader': 'Start a majority of the voters. If they are lost, see `kvstore docs recovery`.',
  'gateway-unready': 'Use another gateway meanwhile. If this persists, read the log of this one.',
  'member-silent': 'Start it, or check its network and its log.',
  'member-unhealthy': 'Read its log, and check its free disk space.',
  'disk-stalled': CHECK_DISK,
  'disk-failing': CHECK_DISK,
  'disk-full': FREE_SPACE,
  'no-descriptors': 'Raise its limit of open files.',
  'directory-missing': PUT_BACK,
  'directory-replaced': PUT_BACK,
  'directory-new': 'Replace the member: see `kvstore docs recovery`.',
  stuck: 'Read its log, and check its disk and its network.',
  slow: 'Wait, and do not restart it: it would begin the entry again.',
  'writes-refused': FREE_SPACE,
  'disk-low': FREE_SPACE,
  'work-waits': FREE_SPACE,
  'work-runs': 'Wait until it has finished.',
  'disk-capacity': FREE_SPACE,
  'request-capacity': 'Give it more CPU, or spread reads over more nodes.',
  quota: '`kvstore quota list` shows the limits, and `kvstore du` the largest prefixes.',
  'wrong-clock': 'Synchronize the clock of that machine, for example with NTP.',
  'log-time-ahead': 'It catches up by itself: see `kvstore docs clocks`.',
  'other-store':
    'Keep the data of both stores, and stop the one that was started by mistake: see `kvstore docs recovery`.',
  'master-key': 'Do not restart the process until the key is available.',
  secrets: 'Put the same secret back before a restart.',
  tls: 'Install valid certificate files, and check the clock of that machine.',
  names: 'Check the DNS resolver of that machine.',
  'nats-servers': 'Start or repair that nats-server, and stop no other one meanwhile.',
  'open-gateway': 'Give every gateway the same token file and TLS settings.',
  'plain-traffic': 'Configure TLS for it: see `kvstore docs security`.',
  backups: '`kvstore backup list` shows the state of the backups.',
  sink: 'The changes are delivered once that is fixed. `kvstore sink list` shows the progress.',
  mirror: 'Compare `kvstore mirror status` in both regions.',
  'active-active': 'Compare `kvstore active list` in both regions.',
  failover: 'Check the other region and the witness with `kvstore failover status`.',
  'unfinished-import': 'If `kvstore import --from-etcd` has stopped, run it again.',
  'upgrade-pending': 'Finish the upgrade: see `kvstore docs upgrading`.',
  'level-held': 'Remove feature_level_limit when you no longer need to roll back.',
  'level-not-held': 'Set the same feature_level_limit at every gateway, or at none.',
} as const;

/** The level defaults to `warning`. */
export function problem(
  code: ProblemCode,
  text: string,
  details: Partial<Omit<Problem, 'code' | 'text'>> = {},
): Problem {
  return {
    code,
    level: 'warning',
    services: [],
    text: text.replace(/\.$/, ''),
    remedy: REMEDIES[code],
    ...details,
  };
}

export function problemLine({ member, text, remedy }: Problem): string {
  return member ? `${member}: ${text}. ${remedy}` : `${text}. ${remedy}`;
}

/** The line that commands print. */
export function listedProblem(each: Problem): string {
  return `${each.level} [${each.code}] ${problemLine(each)}`;
}

/** The problems that make this member unhealthy. */
export function faultsOf(problems: readonly Problem[], node: string | undefined): Problem[] {
  return problems.filter(({ member, services }) => member === node && services.length > 0);
}

/** Describes a member's faults in one line. Undefined for a healthy member. */
export function faultLineOf(faults: readonly Problem[]): string | undefined {
  return faults.map(({ text }) => text).join('; ') || undefined;
}
