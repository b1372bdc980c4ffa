/**
 * Computes the next configuration from the current one, with pure functions (Ongaro's Raft thesis,
 * 4.3). Whenever the set of voters changes, even by one, the result is a joint configuration:
 * `voters` lists the new voters, `outgoing` lists all the old ones, and a decision needs a majority
 * of each. The leader moves on to the final configuration once the joint one is committed. Other
 * changes need no joint configuration.
 */
import type { NodeId } from '@kvstore/std';
import {
  isJoint,
  isValidConfiguration,
  priorityOf,
  REMOVED_MAX,
  type Configuration,
  type Priority,
} from './configuration.ts';

export type Change =
  /**
   * The node is listed as `joining`: a learner that is promoted once its log and storage have
   * caught up. `disk` binds the node's id to one disk for good, and is ignored if the node is a
   * learner already.
   */
  | { readonly kind: 'add-voter'; readonly node: NodeId; readonly disk?: string }
  /**
   * A learner, joining or not, becomes a voter now. The leader refuses this change until the
   * learner has caught up; this file does not check that.
   */
  | { readonly kind: 'promote'; readonly node: NodeId }
  /** The node becomes a learner that is not promoted automatically, whatever it was before. */
  | { readonly kind: 'add-learner'; readonly node: NodeId }
  | { readonly kind: 'remove'; readonly node: NodeId }
  | { readonly kind: 'set-priority'; readonly node: NodeId; readonly priority: number };

/**
 * A mutable copy of a configuration. Each member is in exactly one of `voters`, `learners` and
 * `joining`.
 */
interface DraftConfiguration {
  readonly voters: Set<NodeId>;
  readonly learners: Set<NodeId>;
  readonly joining: Set<NodeId>;
  readonly priorities: Map<NodeId, number>;
  readonly disks: Map<NodeId, string>;
}

/**
 * Returns the configuration after `changes`. Returns undefined if a change of voters is still in
 * progress (the configuration is joint), or if the changes are not allowed or have no effect.
 */
export function withChanges(
  configuration: Configuration,
  changes: readonly Change[],
): Configuration | undefined {
  if (isJoint(configuration)) return undefined;
  const draft = draftOf(configuration);
  for (const change of changes)
    if (!applyChange(draft, configuration.removed, change)) return undefined;
  return buildConfiguration(configuration, draft);
}

/** Returns the configuration in which these joining learners are voters. */
export function promoteLearners(
  configuration: Configuration,
  nodes: readonly NodeId[],
): Configuration | undefined {
  if (!nodes.every((node) => configuration.joining.includes(node))) return undefined;
  return withChanges(
    configuration,
    nodes.map((node) => ({ kind: 'promote', node })),
  );
}

/** The simple configuration after a joint one. Outgoing voters that are not members any more count as removed. */
export function leaveJoint(joint: Configuration): Configuration {
  const { voters, learners, joining, outgoing, removed } = joint;
  const remaining = new Set([...voters, ...learners, ...joining]);
  const departed = outgoing.filter((node) => !remaining.has(node));
  return {
    ...joint,
    outgoing: [],
    removed: [...removed, ...departed].slice(-REMOVED_MAX),
    disks: joint.disks.filter(({ node }) => remaining.has(node)),
  };
}

/** Applies the change to `draft`. Returns false if it is not allowed or would have no effect. */
function applyChange(
  draft: DraftConfiguration,
  removed: readonly NodeId[],
  change: Change,
): boolean {
  const { voters, learners, joining, priorities, disks } = draft;
  const { node } = change;
  const isMember = voters.has(node) || learners.has(node) || joining.has(node);
  switch (change.kind) {
    case 'add-voter':
      if (voters.has(node) || joining.has(node) || removed.includes(node)) return false;
      learners.delete(node);
      joining.add(node);
      if (change.disk !== undefined && !isMember) disks.set(node, change.disk);
      return true;
    case 'promote':
      if (joining.has(node)) joining.delete(node);
      else if (learners.has(node)) learners.delete(node);
      else return false;
      voters.add(node);
      return true;
    case 'add-learner':
      if (learners.has(node) || removed.includes(node)) return false;
      voters.delete(node);
      joining.delete(node);
      learners.add(node);
      return true;
    case 'remove':
      voters.delete(node);
      learners.delete(node);
      joining.delete(node);
      priorities.delete(node);
      return isMember;
    case 'set-priority':
      if (!isMember || (priorities.get(node) ?? 0) === change.priority) return false;
      if (change.priority === 0) priorities.delete(node);
      else priorities.set(node, change.priority);
      return true;
  }
}

function buildConfiguration(
  before: Configuration,
  draft: DraftConfiguration,
): Configuration | undefined {
  const voters = [...draft.voters];
  const remaining = new Set([...voters, ...draft.learners, ...draft.joining]);
  // Outgoing voters are not counted as removed yet, because their votes count until the joint
  // configuration is left. They also keep their entries in `disks` until then.
  const departed = [...before.learners, ...before.joining].filter((node) => !remaining.has(node));
  const after: Configuration = {
    voters,
    outgoing: haveSameNodes(before.voters, voters) ? [] : before.voters,
    learners: [...draft.learners],
    joining: [...draft.joining],
    removed: [...before.removed, ...departed].slice(-REMOVED_MAX),
    priorities: prioritiesOf(draft),
    disks: [...draft.disks]
      .filter(([node]) => remaining.has(node) || before.voters.includes(node))
      .map(([node, disk]) => ({ node, disk })),
  };
  if (voters.length === 0 || isSameConfiguration(before, after)) return undefined;
  return isValidConfiguration(after) ? after : undefined;
}

/** `removed` need not be compared: an id is added to it only when it leaves another list. */
function isSameConfiguration(before: Configuration, after: Configuration): boolean {
  const { voters, learners, joining, priorities } = after;
  return (
    haveSameNodes(voters, before.voters) &&
    haveSameNodes(learners, before.learners) &&
    haveSameNodes(joining, before.joining) &&
    priorities.length === before.priorities.length &&
    priorities.every(({ node, priority }) => priorityOf(before, node) === priority)
  );
}

function prioritiesOf({ priorities }: DraftConfiguration): Priority[] {
  return [...priorities].map(([node, priority]) => ({ node, priority }));
}

function draftOf({
  voters,
  learners,
  joining,
  priorities,
  disks,
}: Configuration): DraftConfiguration {
  return {
    voters: new Set(voters),
    learners: new Set(learners),
    joining: new Set(joining),
    priorities: new Map(priorities.map(({ node, priority }) => [node, priority])),
    disks: new Map(disks.map(({ node, disk }) => [node, disk])),
  };
}

function haveSameNodes(a: readonly NodeId[], b: readonly NodeId[]): boolean {
  return a.length === b.length && a.every((node) => b.includes(node));
}
