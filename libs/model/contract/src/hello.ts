/**
 * Every process answers `hello` over the control plane with its identity. A consensus process also
 * describes what its disk holds. Processes rely on these answers to claim their names and to
 * bootstrap a cluster, so every field is validated.
 */
import { DecodeError, isNodeId, type NodeId } from '@kvstore/std';
import type { Bus } from './bus.ts';
import { decodeControl, requestControl } from './control.ts';
import {
  decodeOwnStart,
  decodeStartRecord,
  type DiskStart,
  type OwnStart,
  type StartRecord,
} from './disk-start.ts';
import { type FrameCodec, SenderRole } from './frame.ts';

/** A request names the asking process, so that a process can ignore its own requests. */
export interface HelloRequest {
  readonly process: string;
  /**
   * Sent by a consensus process before it participates in Raft. The answer says whether its disk is
   * an outdated copy (see `disk-start.ts`).
   */
  readonly start?: DiskStart;
}

export interface Hello {
  readonly role: SenderRole;
  readonly name: string;
  /** A random id for this run of the process. */
  readonly process: string;
  /** False while the process is still claiming its name. */
  readonly running: boolean;
  /** Set only by a consensus process. */
  readonly member?: MemberHello;
}

export interface MemberHello {
  /** A random id, created with the data directory and stored in it. */
  readonly disk: string;
  /** Undefined if this disk has never taken part in a cluster. */
  readonly clusterId: string | undefined;
  /** The disks that founded the cluster, once it is founded. */
  readonly founders: Readonly<Record<NodeId, string>> | undefined;
  /**
   * The disks of members admitted later, and the ids of permanently removed members, according to
   * this node's committed log.
   */
  readonly admitted?: Readonly<Record<NodeId, string>>;
  readonly removed?: readonly NodeId[];
  /** The highest term that the member has entered. Absent in answers of earlier versions. */
  readonly term?: number;
  /** Identifies the member's current start, and the last start after which it took part in Raft. */
  readonly start?: OwnStart;
  /**
   * Set if this member remembers an earlier start of the asking process that the asker's own disk
   * has no record of. That disk must then be an outdated copy.
   */
  readonly forgotten?: StartRecord;
  /** The member's address for direct links, as `host:port`. Absent if it accepts none. */
  readonly link?: string;
  /** The member's current data key, wrapped by its master key, in base64. Absent without a master key. */
  readonly dataKey?: string;
  /**
   * Set while a node with a new disk has not yet checked the members' master key. The node must not
   * be added until then.
   */
  readonly isStarting?: true;
}

/** Returns undefined if no valid answer comes in time. `process` identifies the asking process. */
export async function requestHello(
  bus: Bus,
  frames: FrameCodec,
  subject: string,
  process: string,
  timeoutMs: number,
  start?: DiskStart,
): Promise<Hello | undefined> {
  const request: HelloRequest = { process, ...(start && { start }) };
  const answer = await requestControl(bus, frames, subject, request, timeoutMs, decodeHello);
  // A string stands for a failure: 'not-sent' or 'no-answer'.
  return typeof answer === 'string' ? undefined : answer;
}

type Fields<Value> = { readonly [Name in keyof Value]?: unknown };

/** Throws `DecodeError`. Fields that this build does not know are dropped. */
export function decodeHello(body: Uint8Array): Hello {
  const { role, name, process, running, member } = decodeControl(body) as Fields<Hello>;
  const knownRole = Object.values(SenderRole).find((each) => each === role);
  const isValid =
    typeof name === 'string' && typeof process === 'string' && typeof running === 'boolean';
  if (knownRole === undefined || !isValid) throw new DecodeError('not a hello');
  const hello = { role: knownRole, name, process, running };
  return member === undefined ? hello : { ...hello, member: decodeMemberHello(member) };
}

function decodeMemberHello(value: unknown): MemberHello {
  if (typeof value !== 'object' || value === null) throw new DecodeError('not a member');
  const fields = value as Fields<MemberHello>;
  const { disk, clusterId, founders, admitted, removed } = fields;
  if (typeof disk !== 'string') throw new DecodeError('a member without a disk');
  if (clusterId !== undefined && typeof clusterId !== 'string') {
    throw new DecodeError('not the id of a cluster');
  }
  return {
    disk,
    clusterId,
    founders: founders === undefined ? undefined : decodeDiskIds(founders),
    ...(admitted === undefined ? {} : { admitted: decodeDiskIds(admitted) }),
    ...(removed === undefined ? {} : { removed: decodeNodeIds(removed) }),
    ...(fields.term === undefined ? {} : { term: decodeTerm(fields.term) }),
    ...(fields.start === undefined ? {} : { start: decodeOwnStart(fields.start) }),
    ...(fields.forgotten === undefined ? {} : { forgotten: decodeStartRecord(fields.forgotten) }),
    ...(typeof fields.link === 'string' ? { link: fields.link } : {}),
    ...(typeof fields.dataKey === 'string' ? { dataKey: fields.dataKey } : {}),
    ...(fields.isStarting === true ? { isStarting: true } : {}),
  };
}

function decodeTerm(value: unknown): number {
  if (Number.isSafeInteger(value) && (value as number) >= 0) return value as number;
  throw new DecodeError('not a term');
}

function decodeDiskIds(value: unknown): Readonly<Record<NodeId, string>> {
  if (typeof value !== 'object' || value === null)
    throw new DecodeError('not a map of node ids to disk ids');
  const isValid = Object.entries(value).every(
    ([node, disk]) => isNodeId(node) && typeof disk === 'string',
  );
  if (!isValid || Array.isArray(value)) throw new DecodeError('not a map of node ids to disk ids');
  return value as Readonly<Record<NodeId, string>>;
}

function decodeNodeIds(value: unknown): readonly NodeId[] {
  const isValid = (nodes: readonly unknown[]): nodes is NodeId[] =>
    nodes.every((node) => typeof node === 'string' && isNodeId(node));
  if (!Array.isArray(value) || !isValid(value)) throw new DecodeError('not a list of nodes');
  return value;
}
