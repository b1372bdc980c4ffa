/**
 * Counts the memory of a watch toward its caller's share, from the arrival of its request. The
 * watch itself counts only when it reaches the store, which may be much later.
 */
import { type Failure, isFailure, Limits } from '@kvstore/contract';
import { type Holding, type ShareHolder, UNCOUNTED } from '../access/shares/shares.ts';

/** What a GraphQL subscription keeps in memory for as long as it is open. */
export interface RetainedOperation {
  /** Subscriptions with the same plan share the memory of their document. */
  readonly plan: object;
  readonly documentBytes: number;
  readonly variablesBytes: () => number;
}

/** `Limits.watcherBytes` includes this much for variables. */
const INCLUDED_VARIABLES_BYTES = 1_024;
/** A document takes more resident memory than its live objects, because parsing leaves garbage. */
const DOCUMENT_WEIGHT = 2;

export function holdWatchMemory(
  holder: ShareHolder,
  retained: RetainedOperation | undefined,
): Holding | Failure {
  if (holder.share === undefined) return UNCOUNTED;
  const extraBytes = Math.max(0, (retained?.variablesBytes() ?? 0) - INCLUDED_VARIABLES_BYTES);
  const watch = holder.hold('watch memory', Limits.watcherBytes + extraBytes);
  if (retained === undefined || isFailure(watch)) return watch;
  const documentBytes = DOCUMENT_WEIGHT * retained.documentBytes;
  const document = holder.hold('watch memory', documentBytes, retained.plan);
  if (isFailure(document)) {
    watch.release();
    return document;
  }
  const release = (): void => {
    watch.release();
    document.release();
  };
  return { kind: 'holding', release };
}
