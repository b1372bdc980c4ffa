/** Why a member can be unhealthy: the API's codes, and their descriptions for operators. */

/** The directory at the data path is not the one that the process opened. */
export type DirectoryFault = 'directory-missing' | 'directory-replaced';

/** The result of a process's probe of its own disk. */
export type DiskFault = DirectoryFault | 'disk-stalled' | 'disk-failing';

/**
 * `directory-new`: the process was started without the member's data, and does not take part.
 * `stuck`: the process answers the leader, lacks committed entries, and makes no progress.
 * `slow`: the node has been applying one entry for seconds, and still advances.
 */
export type MemberFault =
  DiskFault | 'directory-new' | 'disk-full' | 'no-descriptors' | 'stuck' | 'slow';

export function isDirectoryFault(fault: string | null | undefined): fault is DirectoryFault {
  return fault === 'directory-missing' || fault === 'directory-replaced';
}

interface PartHealth {
  readonly healthy?: boolean | undefined;
  /** A later gateway may know more codes. */
  readonly fault?: string | null | undefined;
}

/**
 * The part of a member's status that is about its health. The inherited `healthy` and `fault` are
 * those of its consensus service.
 */
export interface MemberHealth extends PartHealth {
  readonly raft_state?: string | null | undefined;
  readonly storage?: PartHealth | null | undefined;
}

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  'directory-missing': 'has lost its data directory',
  'directory-replaced': 'has had its data directory replaced',
  'directory-new': 'has started without its data: replace the member (kvstore docs recovery)',
  'disk-stalled': 'has a stalled disk',
  'disk-failing': 'has a failing disk',
  'disk-full': 'has a full disk',
  'no-descriptors': 'has run out of file descriptors',
  stuck: 'makes no progress',
  slow: 'is slow: it is still applying one log entry',
} satisfies Record<MemberFault, string>;

/**
 * Describes each fault, starting with the affected service (`consensus` or `storage`). Empty for a
 * healthy member.
 */
export function describeMemberFaults(member: MemberHealth): readonly string[] {
  const { raft_state: state, healthy, fault, storage } = member;
  // The consensus reports this fault for its storage, which is too busy to answer.
  if (fault === 'slow') return [`storage ${descriptionOf(fault)}`];
  const faults: string[] = [];
  if (!state) {
    faults.push('consensus does not answer');
  } else if (!healthy) {
    faults.push(`consensus ${descriptionOf(fault) ?? 'lags or has a full disk'}`);
  }
  if (!storage) {
    faults.push('storage does not answer');
  } else if (!storage.healthy) {
    faults.push(`storage ${descriptionOf(storage.fault) ?? 'does not serve or has a full disk'}`);
  }
  return faults;
}

/** Returns undefined if the fault code is missing, or unknown to this version. */
function descriptionOf(fault: PartHealth['fault']): string | undefined {
  return DESCRIPTIONS[fault ?? ''];
}

/**
 * Describes the faults in one line. A fault shared by consensus and storage is named once.
 * Undefined for a healthy member.
 */
export function faultLineOf(member: MemberHealth): string | undefined {
  const faults = describeMemberFaults(member);
  if (faults.length === 0) return undefined;
  // Compare the descriptions without their first word, the service's name.
  const [first, second] = faults.map((fault) => fault.slice(fault.indexOf(' ') + 1));
  return first === second ? first : faults.join('; ');
}
