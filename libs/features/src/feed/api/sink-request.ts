/** Helpers shared by the handlers of the change feed and of sinks. They throw `FailureException`. */
import { Definitions, LINEARIZABLE } from '@kvstore/cluster-client';
import { failure, FailureException, isFailure, orThrow, refuse } from '@kvstore/contract';
import {
  boundOf,
  requireStoreId,
  validatedNamespace,
  type OperationContext,
  TimeLeft,
} from '@kvstore/service';
import type { FoundDefinition, RetentionStatus } from '@kvstore/state-machine';
import { isNodeId, type Revision } from '@kvstore/std';
import { type Cursor, parseCursor } from './cursor.ts';
import type { FeedRange } from './feed.ts';
import { decodeSink, encodeSink, type Sink, sinkId } from './sink.ts';
import { currentRevisionQuery } from './feed-access.ts';

/**
 * Limits compare-and-set retries. Conflicts are expected, because the gateway that delivers a
 * sink's changes also updates the sink's definition, up to twice a second.
 */
const CONFLICTS_MAX = 10;

export class SinkRequest {
  /** The definitions, without access checks. */
  readonly unguardedDefinitions: Definitions;
  readonly #context: OperationContext;
  readonly #time: TimeLeft;

  constructor(context: OperationContext) {
    this.#context = context;
    this.#time = new TimeLeft(context.timeoutMs);
    this.unguardedDefinitions = new Definitions(context.gateway.client, context.principal);
  }

  get logTimeMs(): number {
    return this.#context.client.logTimeMs;
  }

  get leftMs(): number {
    return Math.max(this.#time.ms, 1);
  }

  /** The definitions, accessed with the caller's permissions. */
  get guardedDefinitions(): Definitions {
    return new Definitions(this.#context.client, this.#context.principal);
  }

  /** Checks that the caller may read the range, and returns the store's current revision. */
  async authorizeAndReadRevision(range: FeedRange): Promise<Revision> {
    const query = currentRevisionQuery(range);
    return orThrow(await this.#context.client.query(query, LINEARIZABLE, this.leftMs)).revision;
  }

  /** Checks that the caller may read the range at this revision, and its changes after it. */
  async authorizeHistory(range: FeedRange, revision: Revision): Promise<void> {
    orThrow(await this.#context.client.refusalOfHistory(currentRevisionQuery(range), revision));
  }

  async readRetention(): Promise<RetentionStatus> {
    const { client } = this.#context.gateway;
    return orThrow(await client.query({ kind: 'retention' }, LINEARIZABLE, this.leftMs)).result;
  }

  parseCursor(after: string, currentRevision: Revision): Cursor {
    return orThrow(
      parseCursor(after, requireStoreId(this.#context.gateway.client), currentRevision),
    );
  }

  async find(
    name: string,
    definitions = this.unguardedDefinitions,
  ): Promise<FoundDefinition | undefined> {
    return orThrow(await definitions.get(sinkId(validatedSinkName(name)), this.leftMs));
  }

  /**
   * Updates the sink by compare-and-set. Nothing is written if `change` returns its argument. The
   * sink is read without access checks, and written through `definitions`: pass
   * `guardedDefinitions` to check the caller's permissions, or else `unguardedDefinitions`.
   */
  async update(
    name: string,
    definitions: Definitions,
    change: (sink: Sink) => Sink | Promise<Sink>,
  ): Promise<FoundDefinition> {
    for (let conflicts = 0; conflicts < CONFLICTS_MAX; conflicts++) {
      const found = (await this.find(name)) ?? throwSinkNotFound(name);
      const sink = decodeSink(found);
      const changed = await change(sink);
      if (changed === sink) return found;
      const body = encodeSink(changed);
      const done = await definitions.set(found.id, body, found.version, this.leftMs);
      if (isFailure(done) && done.code === 'CONDITION_FAILED') continue;
      return { ...found, body, version: orThrow(done).version };
    }
    throw new FailureException(
      failure(
        'UNAVAILABLE',
        `Nothing was changed: the sink ${name} kept changing concurrently. Try again.`,
      ),
    );
  }
}

/**
 * Returns the range that a request selects. Without a namespace and a prefix, the range's namespace
 * is '', which means all namespaces. A prefix alone refers to the default namespace.
 */
export function rangeOf(request: { only_namespace: string; prefix: string }): FeedRange {
  const { only_namespace: namespace, prefix } = request;
  // Called only to validate the prefix.
  boundOf({ prefix }, 'prefix');
  if (!namespace && !prefix) return { namespace: '', prefix };
  return { namespace: validatedNamespace({ namespace }), prefix };
}

/** Validates the name of a sink, which has the same syntax as a node id. */
export function validatedSinkName(name: string): string {
  return isNodeId(name)
    ? name
    : refuse('The name of a sink must match [a-z0-9][a-z0-9-]{0,31}.', 'name');
}

export function throwSinkNotFound(name: string): never {
  throw new FailureException(failure('KEY_NOT_FOUND', `There is no sink ${name}.`));
}

export function throwCompacted(detail: string, oldest: Revision): never {
  throw new FailureException(failure('REVISION_COMPACTED', detail, { extra: { oldest } }));
}
