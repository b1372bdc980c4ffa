/**
 * Sends the waiting puts and deletes of one key as a `BatchPut` with `in_order`, in which each gets a
 * revision of its own.
 *
 * The gateway sends a write only after the one before it was applied, and remembers each by its
 * position and the request's idempotency key. So a retry neither repeats nor reorders any.
 *
 * Invariant: a write goes into another request only if no attempt of this one can have applied it.
 */
import type { Credentials } from '../http/credentials.ts';
import { buildHttpCall } from '../http/operation-call.ts';
import { isStoreFull, KvError } from '../model/errors.ts';
import { type CallOptions, messageField } from '../model/options.ts';
import { nowMs } from '../runtime/clock.ts';
import { copyOfError } from './call-errors.ts';
import type { MergeableWrite } from './merged-writes.ts';
import type { Pipeline } from './pipeline.ts';
import { entryOrError, type JsonResult, WRITE_BATCH_KIND, type WriteItem } from './single-keys.ts';

interface ItemResult extends JsonResult {
  readonly version?: number;
  readonly mod_revision?: number;
  readonly existed?: boolean;
}

const LENGTH_MIN = 3;
/** Each write takes a round trip in the cluster, and a retry must repeat them within its timeout. */
const LENGTH_MAX = 100;

export class SequencedWrite implements MergeableWrite {
  readonly scope: string;
  readonly operation = 'Write';
  readonly namespace: string;
  readonly key: string;
  readonly options: CallOptions;
  readonly #pipeline: Pipeline;
  readonly #item: WriteItem;
  readonly #calledAtMs = nowMs();
  /** Set after a refusal. The write's own request then gets the full error, or its JSON fallback. */
  #goesAlone = false;

  constructor(pipeline: Pipeline, item: WriteItem) {
    this.scope = `sequence ${item.scope}`;
    this.namespace = item.namespace;
    this.key = item.key;
    this.options = item.options;
    this.#pipeline = pipeline;
    this.#item = item;
  }

  countToSend(waiting: readonly this[], activeRuns: number): number {
    // Single writes of many keys share requests, which takes fewer than a sequence for each key.
    if (waiting.length < Math.max(activeRuns, LENGTH_MIN)) return 1;
    // While the store does not answer, only one write should risk an unknown outcome.
    if (this.#pipeline.transport.lastProgressAt < this.#calledAtMs) return 1;
    let bytes = 0;
    const end = waiting.findIndex((write, i) => {
      bytes += WRITE_BATCH_KIND.estimateBytes(write.#item);
      return write.#goesAlone || i === LENGTH_MAX || bytes > WRITE_BATCH_KIND.bytesMax;
    });
    return end === -1 ? waiting.length : Math.max(end, 1);
  }

  async send(
    writes: readonly this[],
    credentials: Credentials,
    options: CallOptions,
  ): Promise<readonly unknown[]> {
    if (writes.length === 1) return [await this.#pipeline.write(this.#item, credentials)];
    const entries = writes.map((write) => {
      const { type, ...fields } = write.#item.buildOperation();
      return type === 'delete' ? { key: this.key, delete: true } : fields;
    });
    const call = buildHttpCall('BatchPut', {
      namespace: this.namespace,
      entries,
      in_order: true,
      ...messageField(this.#item),
    });
    const applied: unknown[] = [];
    try {
      await this.#pipeline.transport.run(call, credentials, options, ({ text }, followsUnknown) => {
        const { results } = JSON.parse(text) as { readonly results: readonly ItemResult[] };
        for (const [i, result] of results.entries()) {
          if (result.status !== 'ok') {
            const error = entryOrError(result) as KvError;
            // A retry may reach another region, which does not remember the applied writes.
            if (error.retryable && i > 0 && !followsUnknown) return;
            throw error;
          }
          const { existed, version, mod_revision: revision } = result;
          applied[i] = existed ?? { version, revision };
        }
        // The gateway has run out of time, but an earlier attempt may have got further.
        if (followsUnknown && applied.length < writes.length)
          throw new KvError(
            'COMMIT_UNKNOWN',
            'the writes may have been applied. The store is too slow',
          );
      });
      return applied;
    } catch (thrown) {
      const rest = writes.slice(applied.length);
      if (!KvError.is(thrown)) throw thrown;
      // A full store still admits deletes, so only the writes before the next one fail.
      const nextDelete = rest.findIndex((write, i) => i > 0 && write.#item.freesSpace);
      if (isStoreFull(thrown) && nextDelete !== -1) rest.length = nextDelete;
      if (thrown.retryable || thrown.code === 'COMMIT_UNKNOWN')
        return [...applied, ...rest.map(() => copyOfError(thrown))];
      // If the first write is refused, the others are likely to be refused too.
      for (const write of applied.length === 0 ? rest : rest.slice(0, 1)) write.#goesAlone = true;
      return applied;
    }
  }
}
