/**
 * Derives feature levels from the status of all members: the level of the cluster's state, and the
 * highest level that each process supports (`knows`). Does no IO.
 *
 * The cluster's level may rise only when every process supports the next one. Gateways are not
 * members, so they are found through their live sessions, which the storages list.
 *
 * A gateway reports its name, its sessions and its level in a "claim". A process that reports no
 * level counts as level 1, because the earliest builds had no levels. A session that is in no claim
 * also counts as level 1. A gateway with `feature_level_limit` claims that level, and is "held".
 */
import type { GatewayClaim, LiveSession } from '@kvstore/contract';
import { LEVEL_FLOOR } from '@kvstore/state-machine';
import type { NodeStatus } from './kv-cluster.ts';

export interface Participant {
  /** The process's name as shown to operators. */
  readonly name: string;
  readonly supportedLevel: number;
  /** If false, `supportedLevel` is only the assumed minimum. */
  readonly hasReported: boolean;
  /** Set if `supportedLevel` is a gateway's `feature_level_limit`. */
  readonly isHeld?: boolean;
}

export interface FeatureView {
  /** Level of the state; undefined when no storage has reported it. */
  readonly level: number | undefined;
  readonly participants: readonly Participant[];
  readonly claims: readonly GatewayClaim[];
}

const LEVEL_MIN = 1;

/**
 * A participant can block a level without running an older version: it may not have reported yet,
 * or be a leftover session. Callers pass on only the names, so these three texts mark such
 * participants in their names, where `needsUpgrade` finds them.
 */
const NO_ANSWER_SUFFIX = ' (no answer)';
const RESTARTED_GATEWAY_LABEL = 'former sessions of restarted gateways (they end within a minute)';
const UNNAMED_GATEWAY_LABEL = 'a gateway that has ended, or whose name is not known yet';
/** Marks a gateway that blocks a level by its configuration. */
const HELD_SUFFIX = ' (feature_level_limit)';

/** Builds the view from the members' status. `ownClaim` is the claim of this gateway. */
export function featureView(
  nodes: readonly NodeStatus[],
  ownClaim: GatewayClaim | undefined,
): FeatureView {
  const claimBySession = new Map<number, GatewayClaim>();
  for (const { consensus } of nodes) {
    for (const claim of consensus?.gateways ?? []) claimBySession.set(claim.session, claim);
  }
  if (ownClaim !== undefined) claimBySession.set(ownClaim.session, ownClaim);
  const claims = [...claimBySession.values()];
  // A claim also covers its gateway's former sessions. They are added only now, so that `claims`
  // has no duplicates.
  for (const claim of claims) for (const id of claim.formerSessions) claimBySession.set(id, claim);
  const levels = nodes.flatMap(({ storage }) => storage?.featureLevel ?? []);
  return {
    level: levels.length === 0 ? undefined : Math.max(...levels),
    participants: [
      ...nodes
        .toSorted(byNode)
        .flatMap(({ node, consensus, storage }) => [
          memberParticipant(`consensus ${node}`, consensus),
          memberParticipant(`storage ${node}`, storage),
        ]),
      ...liveSessions(nodes).map((session) => gatewayParticipant(session, claimBySession, claims)),
    ],
    claims,
  };
}

/**
 * Sorts members by name. Otherwise they would be listed in the order in which this gateway
 * discovered them.
 */
function byNode(a: NodeStatus, b: NodeStatus): number {
  return a.node.localeCompare(b.node, 'en', { numeric: true });
}

/** The highest level that all processes support. */
export function commonLevel({ participants }: FeatureView): number {
  return Math.min(...participants.map(({ supportedLevel }) => supportedLevel));
}

/** The processes that do not support `level`. */
export function participantsBelow(
  { participants }: FeatureView,
  level: number,
): readonly Participant[] {
  return participants.filter(({ supportedLevel }) => supportedLevel < level);
}

/** The participant that stands for a gateway with `feature_level_limit`. */
export function heldParticipant({ name, knows }: GatewayClaim): Participant {
  return {
    name: `gateway ${name}${HELD_SUFFIX}`,
    supportedLevel: knows,
    hasReported: true,
    isHeld: true,
  };
}

/** Whether this name belongs to a gateway with `feature_level_limit`. */
export function holdsLevel(name: string): boolean {
  return name.endsWith(HELD_SUFFIX);
}

/** A gateway with several sessions is named once. */
export function namesOf(participants: readonly Participant[]): readonly string[] {
  return [...new Set(participants.map(({ name }) => name))];
}

/**
 * Whether any of these names belongs to a process on an older version or with a limit, as opposed
 * to a process that has not reported yet, as in a new cluster.
 */
export function needsUpgrade(names: readonly string[]): boolean {
  return !names.every(onlyAwaitsReport);
}

function onlyAwaitsReport(name: string): boolean {
  const suffixes = [NO_ANSWER_SUFFIX, RESTARTED_GATEWAY_LABEL, UNNAMED_GATEWAY_LABEL];
  return suffixes.some((suffix) => name.endsWith(suffix));
}

/** Completes the sentence "this needs …" for a feature that the named processes are blocking. */
export function levelRequirement(names: readonly string[]): string {
  const list = names.join(', ');
  if (names.some(holdsLevel)) {
    return `a higher feature level, and the level is held for a rollback; to finish the upgrade, restart without feature_level_limit: ${list}`;
  }
  if (needsUpgrade(names)) return `the whole cluster upgraded, and some of it is not: ${list}`;
  const remedy = names.some((name) => name.endsWith(NO_ANSWER_SUFFIX))
    ? 'start the missing processes, or remove their members'
    : 'try again in a minute';
  return `every process of the cluster to report its version once; ${remedy}: ${list}`;
}

/** Says what a store below `LEVEL_FLOOR` waits for. `names` are the processes that keep it there. */
export function floorRequirement(level: number, names: readonly string[]): string {
  if (names.length === 0) return `the feature level is rising from ${level}`;
  if (!needsUpgrade(names)) return `the store needs ${levelRequirement(names)}`;
  const remedy = names.some(holdsLevel)
    ? 'restart without feature_level_limit, on this version'
    : 'stop the whole store, upgrade every process, and start it. Remove a lost node with `kvstore member remove`';
  return `the store has feature level ${level}, and this version serves from level ${LEVEL_FLOOR} on; ${remedy}. It waits for these, and for the sessions of stopped gateways up to a minute: ${names.join(', ')}`;
}

function memberParticipant(
  name: string,
  status: { readonly knows?: number } | undefined,
): Participant {
  return status === undefined
    ? { name: name + NO_ANSWER_SUFFIX, supportedLevel: LEVEL_MIN, hasReported: false }
    : { name, supportedLevel: status.knows ?? LEVEL_MIN, hasReported: true };
}

/**
 * Takes the sessions from the storage with the highest applied index: others may list ended
 * sessions and lack new ones. The names of gateways come from any storage, because not every
 * storage knows which gateway a session belongs to.
 */
function liveSessions(nodes: readonly NodeStatus[]): readonly LiveSession[] {
  let mostAdvancedStorage: NodeStatus['storage'];
  const sessionsWithGatewayName = new Map<number, LiveSession>();
  for (const { storage } of nodes) {
    if (storage?.sessions === undefined) continue;
    for (const session of storage.sessions) {
      if (session.gateway !== undefined) sessionsWithGatewayName.set(session.id, session);
    }
    if (
      mostAdvancedStorage === undefined ||
      storage.appliedIndex > mostAdvancedStorage.appliedIndex
    )
      mostAdvancedStorage = storage;
  }
  return (
    mostAdvancedStorage?.sessions?.map(
      (session) => sessionsWithGatewayName.get(session.id) ?? session,
    ) ?? []
  );
}

/** Returns the participant that stands for one live session of a gateway. */
function gatewayParticipant(
  { id, gateway }: LiveSession,
  claimBySession: ReadonlyMap<number, GatewayClaim>,
  claims: readonly GatewayClaim[],
): Participant {
  const claim = claimBySession.get(id);
  const name = claim?.name ?? gateway;
  const level = { supportedLevel: claim?.knows ?? LEVEL_MIN, hasReported: claim !== undefined };
  if (name === undefined) return { name: UNNAMED_GATEWAY_LABEL, ...level };
  // If a newer session with a higher level has the same name, the gateway has restarted on a newer
  // build. The same is true if only one of the two has a limit. This older session then only has to
  // expire.
  const isFromBeforeRestart = claims.some(
    (later) =>
      later.name === name &&
      later.session > id &&
      (later.knows > level.supportedLevel || later.isHeld !== claim?.isHeld),
  );
  if (isFromBeforeRestart) return { name: RESTARTED_GATEWAY_LABEL, ...level };
  return claim?.isHeld === true ? heldParticipant(claim) : { name: `gateway ${name}`, ...level };
}
