/** Why a member can be unhealthy: the API's codes, and their descriptions for operators. */
import { type MemberService, type Problem, problem, type ProblemCode } from './problems.ts';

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
  readonly node?: string | undefined;
  readonly raft_state?: string | null | undefined;
  readonly storage?: PartHealth | null | undefined;
}

const DESCRIPTIONS: Readonly<Record<string, string>> = {
  'directory-missing': 'has lost its data directory',
  'directory-replaced': 'has had its data directory replaced',
  'directory-new': 'has started without its data',
  'disk-stalled': 'has a stalled disk',
  'disk-failing': 'has a failing disk',
  'disk-full': 'has a full disk',
  'no-descriptors': 'has run out of file descriptors',
  stuck: 'makes no progress',
  slow: 'is slow: it is still applying one log entry',
} satisfies Record<MemberFault, string>;

interface ServiceFault {
  readonly code: ProblemCode;
  readonly text: string;
}

const SILENT: ServiceFault = { code: 'member-silent', text: 'does not answer' };

/** Empty for a healthy member. A fault that consensus and storage share is listed once. */
export function memberFaults(member: MemberHealth): readonly Problem[] {
  const consensus = member.raft_state ? faultOf(member, 'lags or has a full disk') : SILENT;
  const storage = member.storage
    ? faultOf(member.storage, 'does not serve or has a full disk')
    : SILENT;
  const of = (service: MemberService | 'both', fault: ServiceFault | undefined): Problem[] => {
    if (fault === undefined) return [];
    const text = service === 'both' ? fault.text : `${service} ${fault.text}`;
    const services = service === 'both' ? (['consensus', 'storage'] as const) : [service];
    return [problem(fault.code, text, { member: member.node, services })];
  };
  // The consensus reports this fault for its storage, which is too busy to answer.
  if (consensus?.code === 'slow') return of('storage', consensus);
  const isShared = consensus?.code === storage?.code && consensus?.code !== 'member-unhealthy';
  if (isShared) return of('both', consensus);
  return [...of('consensus', consensus), ...of('storage', storage)];
}

/** `unexplained` describes a fault whose code is missing, or unknown to this version. */
function faultOf({ healthy, fault }: PartHealth, unexplained: string): ServiceFault | undefined {
  if (healthy === true) return undefined;
  const text = DESCRIPTIONS[fault ?? ''];
  if (text === undefined) return { code: 'member-unhealthy', text: unexplained };
  return { code: fault as MemberFault, text };
}
