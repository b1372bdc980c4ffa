/**
 * Builds the GraphQL result for a change (the events of one revision). Subscribers that select the
 * same fields share one encoded result.
 *
 * Invariants
 *   1. The result depends only on the change and the selection: its resolvers cannot reach the
 *      store. Who receives a change is decided earlier, by the watch of each subscriber.
 *   2. A result with errors is not shared, because errors name a request and locations in its
 *      document.
 *   3. A result lives as long as its `WatchedRevision`. The watches have already reserved the
 *      result's memory.
 */
import { hash } from 'node:crypto';
import type { WatchedRevision } from '@kvstore/cluster-client';
import { type Calls, entryOf, eventsOf } from '@kvstore/service';
import { responseErrors, resultJson } from '../errors.ts';
import {
  argumentsOf,
  execute,
  type ExecutionOutput,
  type PreparedOperation,
} from '../execution/execute.ts';
import type { PlannedField, Shape, Variables } from '../execution/plan.ts';
import { ValueRoom } from '../value-room.ts';

export interface SubscriptionSelection extends PreparedOperation {
  /** Equal for subscriptions that get the same result for a change, whatever range they watch. */
  readonly fingerprint: string;
  readonly requestId: string;
}

type MaybePromise<T> = T | Promise<T>;
/** Undefined if the result has errors, and so cannot be shared. */
type SharedResult = MaybePromise<Buffer | undefined>;

export class ChangeEncoder {
  readonly #calls: Calls;
  readonly #resultsByChange = new WeakMap<WatchedRevision, Map<string, SharedResult>>();

  constructor(calls: Calls) {
    this.#calls = calls;
  }

  /** The result as JSON. It must not be modified. */
  encode(change: WatchedRevision, selection: SubscriptionSelection): MaybePromise<Buffer> {
    return andThen(
      this.#sharedResult(change, selection),
      (shared) => shared ?? this.#unsharedResult(change, selection),
    );
  }

  #sharedResult(change: WatchedRevision, selection: SubscriptionSelection): SharedResult {
    const results = this.#resultsOf(change);
    const key = selection.fingerprint;
    if (!results.has(key)) {
      const result = andThen(executeChange(change, selection), ({ data, errors }) =>
        errors.length === 0 ? Buffer.from(resultJson([], data)) : undefined,
      );
      results.set(key, result);
    }
    return results.get(key);
  }

  /**
   * Executes the selection again for one subscriber, because the shared attempt had errors
   * (invariant 2).
   */
  #unsharedResult(change: WatchedRevision, selection: SubscriptionSelection): MaybePromise<Buffer> {
    return andThen(executeChange(change, selection), ({ data, errors }) => {
      const formattedErrors = responseErrors(errors, this.#calls, selection.requestId);
      return Buffer.from(resultJson(formattedErrors, data));
    });
  }

  #resultsOf(watched: WatchedRevision): Map<string, SharedResult> {
    let results = this.#resultsByChange.get(watched);
    if (results === undefined) {
      results = new Map();
      this.#resultsByChange.set(watched, results);
    }
    return results;
  }
}

/**
 * Hashes the fields that a subscription selects. The root field's arguments are left out, so that
 * subscriptions with different starting revisions still share results.
 */
export function fingerprintOf({ name, shape }: PlannedField, variables: Variables): string {
  return hash('sha256', JSON.stringify([name, outlineOf(shape, variables)]), 'base64');
}

function outlineOf(shape: Shape, variables: Variables): unknown {
  if (shape.kind === 'list') return outlineOf(shape.item, variables);
  if (shape.kind !== 'object') return shape.kind;
  return shape.fields.map((field) => [
    field.name,
    field.definition.name,
    argumentsOf(field, variables),
    outlineOf(field.shape, variables),
  ]);
}

function executeChange(
  change: WatchedRevision,
  selection: SubscriptionSelection,
): MaybePromise<ExecutionOutput> {
  const { revision, snapshot } = change;
  const watch = { revision, snapshot, events: () => eventsWithEntries(change) };
  // `{ watch }` supplies the value of the root field. `ValueRoom` limits the total size of the
  // values in the result.
  return execute(selection, new ValueRoom(), { watch });
}

/** Adds a lazy `entry` to each put event, so that the entry is built only if the subscription selects it. */
function eventsWithEntries(watched: WatchedRevision): readonly object[] {
  const events = eventsOf(watched);
  return watched.changes.map(({ namespace, record }, at) => {
    const event = events[at] ?? {};
    if (record.kind !== 'value') return event;
    return Object.assign(event, { entry: () => entryOf(namespace, String(event.key), record) });
  });
}

function andThen<T, U>(
  value: MaybePromise<T>,
  convert: (value: T) => MaybePromise<U>,
): MaybePromise<U> {
  return value instanceof Promise ? value.then(convert) : convert(value);
}
