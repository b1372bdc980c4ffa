/**
 * Decides which reads only a primary may answer, and whether it did. Pure, so that the simulation
 * of the failover runs the same rules as `RoleGate`.
 */
import type { Consistency, RequestStep } from '@kvstore/cluster-client';
import type { Query } from '@kvstore/state-machine';

/** Queries about this store itself, the change feed, and the chunks of a value that was read. */
const LOCAL_QUERY_KINDS: ReadonlySet<Query['kind']> = new Set([
  'access',
  'active',
  'changes',
  'chunk',
  'compaction',
  'definitions',
  'folder-usage',
  'mirror',
  'retention',
] as const);

export interface Read extends RequestStep {
  readonly consistency: Consistency;
}

export function isLocalQuery({ kind }: Query): boolean {
  return LOCAL_QUERY_KINDS.has(kind);
}

/** The past revision that a query reads, if any. */
export function revisionOfQuery(query: Query): number | undefined {
  return 'at' in query ? query.at?.revision : undefined;
}

/**
 * Whether a read of the present may be answered from any copy: its caller accepts stale data, or it
 * continues a request or a watch that has been admitted.
 */
export function acceptsCopy({ consistency, isWithinWatch }: Read): boolean {
  if (consistency.kind === 'eventual' || isWithinWatch === true) return true;
  return consistency.kind === 'session' && consistency.isRequested !== true;
}

/** A role as one read saw it. `turn` rises with each change of the role. */
export interface SeenRole {
  readonly isPrimary: boolean;
  readonly turn: number;
  readonly generation: number;
}

/**
 * Whether an answer shows a state that the store had as the primary during the call. `before` was
 * read before the answer was asked for. `during` was asked for after the call began, and may be
 * older than the answer: a demotion after it changes no key, and a new copy has another generation.
 */
export function isAnswerOfPrimary(
  before: SeenRole,
  during: SeenRole,
  generationOfAnswer: number,
): boolean {
  const wasPrimaryThroughout = before.isPrimary && during.isPrimary && before.turn === during.turn;
  return wasPrimaryThroughout && generationOfAnswer === during.generation;
}
