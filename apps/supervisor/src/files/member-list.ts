/**
 * The supervisor's record of which nodes and gateways to run at its next start. The list is stored
 * in `<data>/cluster/members.json`, which is always replaced as a whole.
 *
 * A data directory written by an earlier release has no such file. The members are then derived
 * from the processes in `cluster.json`.
 */
import { readFileSync, rmSync } from 'node:fs';
import { join } from 'node:path';
import { DecodeError, decodeText } from '@kvstore/std';
import { App, readClusterFile } from './cluster-file.ts';
import type { ClusterDirectory } from './cluster-directory.ts';
import { CommandError } from '../command-error.ts';
import type { GatewayList } from './gateway-list.ts';

/**
 * A node whose `add` or `replace` command has not finished. The supervisor chose its name, and
 * remembers it so that repeating the command does not add a second node.
 */
export interface PendingNode {
  readonly node: number;
  /** Undefined for a plain addition. */
  readonly replaces?: number | undefined;
}

export interface MemberList {
  /**
   * The founding members. This list never changes, because a founder that has not started yet must
   * get the same list as the others.
   */
  readonly founders: readonly number[];
  /** The node numbers (node-1, node-2 …), in the order in which the nodes were added. */
  readonly numbers: readonly number[];
  /**
   * The highest number that any node has ever had. New nodes are numbered above it, so that the
   * names of removed members are never reused.
   */
  readonly highest: number;
  /** The unfinished additions: at most one from `add`, and one for each node being replaced. */
  readonly begun: readonly PendingNode[];
  /** Undefined until a gateway is added or removed. Until then, the start options decide. */
  readonly gateways?: GatewayList | undefined;
  /**
   * For each replacement, the number of the node that first had the public ports which it has taken
   * over.
   */
  readonly portsOf?: Readonly<Record<number, number>>;
}

const NODE_NAME = /^node-([1-9]\d{0,8})$/;

export function nodeName(number: number): string {
  return `node-${number}`;
}

/** Returns undefined if `name` is not a node name. */
export function nodeNumber(name: string): number | undefined {
  const digits = NODE_NAME.exec(name)?.[1];
  return digits === undefined ? undefined : Number(digits);
}

/** Undefined for a new cluster. */
export function readMemberList(directory: ClusterDirectory): MemberList | undefined {
  const path = pathOf(directory);
  try {
    const list = JSON.parse(decodeText(readFileSync(path))) as MemberList;
    // Files of earlier versions lack these fields.
    return { ...list, founders: list.founders ?? list.numbers, begun: list.begun ?? [] };
  } catch (error) {
    if (error instanceof DecodeError || error instanceof SyntaxError) {
      throw new CommandError(`${path} cannot be read (${error.message}): restore it`);
    }
    if ((error as NodeJS.ErrnoException).code !== 'ENOENT') throw error;
  }
  const processes = readClusterFile(directory.dataDir)?.processes ?? [];
  const numbers = processes
    .filter(({ app }) => app === App.consensus)
    .flatMap(({ node }) => nodeNumber(node ?? '') ?? []);
  if (numbers.length === 0) return undefined;
  return { founders: numbers, numbers, highest: Math.max(...numbers), begun: [] };
}

export function foundingMemberList(nodes: number): MemberList {
  const numbers = Array.from({ length: nodes }, (_, i) => i + 1);
  return { founders: numbers, numbers, highest: nodes, begun: [] };
}

export function withMember(list: MemberList, number: number): MemberList {
  const { numbers, highest } = list;
  return { ...list, numbers: [...numbers, number], highest: Math.max(highest, number) };
}

export function withoutMember(list: MemberList, number: number): MemberList {
  return {
    ...list,
    numbers: list.numbers.filter((each) => each !== number),
    begun: list.begun.filter(({ node, replaces }) => node !== number && replaces !== number),
  };
}

/** Gives the public ports of a node that leaves to its replacement. */
export function withPortsTransferred(list: MemberList, from: number, to: number): MemberList {
  // If `from` was itself a replacement, pass on the ports that it inherited.
  const { [from]: originalOwner = from, ...others } = list.portsOf ?? {};
  return { ...list, portsOf: { ...others, [to]: originalOwner } };
}

/** Reserves the next node number as a pending addition, or as the pending replacement for `replaces`. */
export function withPendingNode(list: MemberList, replaces: number | undefined): MemberList {
  const node = list.highest + 1;
  return { ...withMember(list, node), begun: [...list.begun, { node, replaces }] };
}

export function pendingNodeFor(
  { begun }: MemberList,
  replaces: number | undefined,
): number | undefined {
  return begun.find((each) => each.replaces === replaces)?.node;
}

/** Completes a plain addition. A replacement is complete when the replaced node leaves. */
export function withAdditionCompleted(list: MemberList, number: number): MemberList {
  const staysPending = ({ node, replaces }: PendingNode): boolean =>
    node !== number || replaces !== undefined;
  return { ...list, begun: list.begun.filter(staysPending) };
}

export function writeMemberList(directory: ClusterDirectory, list: MemberList): void {
  directory.write(pathOf(directory), `${JSON.stringify(list)}\n`);
}

export function removeMemberList(directory: ClusterDirectory): void {
  rmSync(pathOf(directory), { force: true });
}

function pathOf({ path }: ClusterDirectory): string {
  return join(path, 'members.json');
}
