/**
 * The operator's only durable state: which node each pod runs, and which changes have begun. It is
 * written by compare-and-swap. Each change takes a pod's slot through these phases:
 *
 *   grow      starting → joining → member
 *   upgrade   member → restarting → member
 *   shrink    member → leaving → retiring
 *   replace   member → leaving → clearing, under a new name → starting → joining → member
 *
 * While `joining`, the node is added to the cluster, and catches up until it votes. While
 * `leaving`, the node is removed from the cluster. Both `clearing` and `retiring` delete the old
 * pod and its data. After `clearing` a new node starts in the slot, and after `retiring` the slot
 * is removed.
 *
 * Invariant: no name is assigned twice, although ordinals are reused (ADR 13).
 */
import { isNodeId } from '@kvstore/std';

export interface Roster {
  /** Indexed by pod ordinal. */
  readonly slots: readonly Slot[];
  /** The number in the next node's name. */
  readonly nextNumber: number;
  /**
   * The most recently retired node names. With this list, the operator can tell whether a name in
   * `spec.replace` was already replaced or is unknown.
   */
  readonly former: readonly string[];
  /**
   * The id that the cluster reported in its first answer, and undefined until then. It is stored
   * separately from the text that `parseRoster` reads.
   */
  readonly clusterId?: string | undefined;
}

export interface Slot {
  readonly node: string;
  readonly phase: Phase;
  /**
   * The uid of the PersistentVolumeClaim that has the node's data. While `clearing`, this is the
   * claim to delete.
   */
  readonly claim?: string | undefined;
  /** While `restarting`: the uid of the pod to delete. */
  readonly pod?: string | undefined;
}

export type Phase = (typeof PHASES)[number];

const PHASES = [
  'starting',
  'joining',
  'member',
  'restarting',
  'leaving',
  'clearing',
  'retiring',
] as const;
const FORMER_MAX = 256;

/**
 * Returns the roster of a cluster whose `nodes` are all members. New names continue after the
 * highest `node-N` among them.
 */
export function firstRoster(nodes: readonly string[]): Roster {
  const numbers = nodes.map((node) => Number(/^node-(\d{1,9})$/.exec(node)?.[1] ?? 0));
  const slots = nodes.map((node): Slot => ({ node, phase: 'member' }));
  return { slots, nextNumber: Math.max(...numbers) + 1, former: [] };
}

/** Returns undefined if the text is not a valid roster. */
export function parseRoster(text: string): Roster | undefined {
  try {
    const { slots, nextNumber, former } = JSON.parse(text) as Roster;
    const hasSlots =
      slots.length > 0 &&
      slots.every(({ node, phase }) => node && isNodeId(node) && PHASES.includes(phase));
    return hasSlots && Number.isSafeInteger(nextNumber)
      ? { slots, nextNumber, former: [...former] }
      : undefined;
  } catch {
    return undefined;
  }
}

/**
 * Returns the roster with `slot` at `ordinal`. If `slot` is omitted, the slot at `ordinal` is
 * removed, and must be the last one.
 */
export function withSlot(roster: Roster, ordinal: number, slot?: Slot): Roster {
  const previousNode = roster.slots[ordinal]?.node;
  const retiredNodes =
    previousNode === undefined || previousNode === slot?.node ? [] : [previousNode];
  return {
    ...roster,
    slots: slot ? roster.slots.toSpliced(ordinal, 1, slot) : roster.slots.toSpliced(ordinal, 1),
    former: [...roster.former, ...retiredNodes].slice(-FORMER_MAX),
  };
}

export function withNewNode(roster: Roster, ordinal: number, phase: Phase): Roster {
  const slot = { node: `node-${roster.nextNumber}`, phase };
  return { ...withSlot(roster, ordinal, slot), nextNumber: roster.nextNumber + 1 };
}
