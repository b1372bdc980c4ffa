/**
 * Reorders a gateway's write queue, so that light writes overtake heavy ones. One log entry may
 * cause only a limited amount of work. Once a write has used up that limit, the writes after it are
 * deferred, and the gateway sends them again. Before resending, the gateway moves the heavy write's
 * flow to the end of the queue.
 *
 * A flow is a group of related writes: the items of one API request such as `BatchPut`, or
 * otherwise all writes with the same kind, principal and namespace.
 *
 * Invariant: the writes of one principal to one key keep their order, as pipelined requests expect.
 * That takes a test of whether writes may touch the same key. `mayShareKey` offers the same test
 * for whole batches.
 */
import { type EncodableCommand, flattenBranch, type WriteRequest } from '@kvstore/state-machine';
import { compareBytes, xxh32 } from '@kvstore/std';
import type { PendingWrite } from '../outstanding-batch.ts';

export interface Flow extends Pick<WriteRequest, 'kind' | 'principal' | 'namespace'> {
  /** Identifies the API request, such as a `BatchPut`, that the writes belong to, if any. */
  readonly partOf: object | undefined;
}

/**
 * A single key if `end` is undefined, otherwise the range from `key` to `end`. An empty `end` means
 * unbounded. This file treats `end` as inclusive, which at worst finds an overlap too many.
 */
interface Span {
  readonly key: Uint8Array;
  readonly end?: Uint8Array | undefined;
}

const EMPTY_BOUND = new Uint8Array(0);
/** An empty `key` is the lowest possible key, and an empty `end` is unbounded. */
const ALL_KEYS: Span = { key: EMPTY_BOUND, end: EMPTY_BOUND };

/** Returns undefined for session management commands. */
export function flowOf(command: EncodableCommand): Flow | undefined {
  if (!('principal' in command)) return undefined;
  const { kind, principal, namespace, partOf } = command;
  return { kind, principal, namespace, partOf };
}

/**
 * The second list has the flow's writes, along with later writes by the same principal that may
 * touch the same keys. The first list has the others, which may overtake them.
 */
export function splitOffFlow(
  queue: readonly PendingWrite[],
  flow: Flow,
): [PendingWrite[], PendingWrite[]] {
  const staying: PendingWrite[] = [];
  const moved: PendingWrite[] = [];
  const touchedKeys = new SpanSet();
  for (const write of queue) {
    const { command } = write;
    if (!sharesPrincipalAndNamespace(command, flow)) {
      staying.push(write);
      continue;
    }
    const spans = spansOf(command);
    const isInFlow = command.kind === flow.kind && command.partOf === flow.partOf;
    if (isInFlow || spans.some((span) => touchedKeys.mayOverlap(span))) {
      // Later writes to these keys must move too, or they would overtake this write.
      for (const span of spans) touchedKeys.add(span);
      moved.push(write);
    } else {
      staying.push(write);
    }
  }
  return [staying, moved];
}

function sharesPrincipalAndNamespace(
  command: EncodableCommand,
  flow: Flow,
): command is WriteRequest {
  if (!('principal' in command)) return false;
  return command.principal === flow.principal && command.namespace === flow.namespace;
}

/**
 * Whether two of this gateway's batches may touch the same key, so that their order matters. An
 * undefined item is a write that was already answered. Its keys are no longer known, so it counts
 * as touching every key.
 */
export function mayShareKey(
  a: readonly (PendingWrite | undefined)[],
  b: readonly (PendingWrite | undefined)[],
): boolean {
  const spansIn = (writes: typeof a): readonly Span[] =>
    writes.flatMap((write) => {
      if (write === undefined) return ALL_KEYS;
      return 'principal' in write.command ? spansOf(write.command) : [];
    });
  const touchedKeys = new SpanSet();
  for (const span of spansIn(a)) touchedKeys.add(span);
  return spansIn(b).some((span) => touchedKeys.mayOverlap(span));
}

/**
 * Returns the keys and ranges that the command names. A command or operation with a `key` field
 * already has the shape of a `Span`.
 */
function spansOf(command: WriteRequest): readonly Span[] {
  if ('key' in command) return [command];
  if (command.kind === 'delete-range')
    return [{ key: command.from, end: command.to ?? EMPTY_BOUND }];
  if (command.kind === 'transaction') {
    const { ranges = [], compares, success, failure } = command;
    return [...ranges, ...compares, ...success, ...failure];
  }
  if (command.kind !== 'nested-transaction') return [];
  // Flatten the nested transaction into its comparisons and its operations on keys (`leaves`).
  const { compares, leaves } = flattenBranch(command);
  return [...compares, ...leaves];
}

/**
 * An approximate set of keys and ranges, with constant-time overlap tests. A test may report an
 * overlap where there is none, but never misses one.
 */
class SpanSet {
  readonly #singleKeyHashes = new Set<number>();
  /** The smallest span that covers all added ranges. */
  #spanOverRanges: Span | undefined;
  /** The smallest span that covers all added ranges and single keys. */
  #spanOverEverything: Span | undefined;

  add(span: Span): void {
    if (span.end === undefined) this.#singleKeyHashes.add(xxh32(span.key, 0));
    else this.#spanOverRanges = boundingSpan(this.#spanOverRanges, span);
    this.#spanOverEverything = boundingSpan(this.#spanOverEverything, span);
  }

  /**
   * A range is tested against the bounds of everything. A single key is tested against the hashes
   * of the single keys, and against the bounds of the ranges.
   */
  mayOverlap(span: Span): boolean {
    if (span.end !== undefined) return overlaps(this.#spanOverEverything, span);
    return this.#singleKeyHashes.has(xxh32(span.key, 0)) || overlaps(this.#spanOverRanges, span);
  }
}

/**
 * Returns a span that covers both `a` and `b`: from the lower of their starts to the higher of
 * their ends. A single key counts as its own end.
 */
function boundingSpan(a: Span | undefined, b: Span): Span {
  if (a === undefined) return b;
  const key = compareBytes(a.key, b.key) < 0 ? a.key : b.key;
  return { key, end: laterEnd(a.end ?? a.key, b.end ?? b.key) };
}

function laterEnd(a: Uint8Array, b: Uint8Array): Uint8Array {
  if (isUnbounded(a) || isUnbounded(b)) return EMPTY_BOUND;
  return compareBytes(a, b) >= 0 ? a : b;
}

function isUnbounded(end: Uint8Array): boolean {
  return end.length === 0;
}

function overlaps(a: Span | undefined, b: Span): boolean {
  return a !== undefined && extendsTo(a, b.key) && extendsTo(b, a.key);
}

/** Whether the span extends at least to `other`, treating its end as inclusive. */
function extendsTo({ key, end = key }: Span, other: Uint8Array): boolean {
  return isUnbounded(end) || compareBytes(other, end) <= 0;
}
