/**
 * Adds jobs that have an id. Those of one turn share a transaction, which requires that all their ids
 * are unknown. If one is known, each call reads its own id, and the new ones are sent again.
 */
import { Batches, type BatchItem, type BatchKind } from '../../calls/batches.ts';
import type { CallContext } from '../../calls/call-context.ts';
import type { MergeableWrite } from '../../calls/merged-writes.ts';
import type { Pipeline } from '../../calls/pipeline.ts';
import { buildGetItem } from '../../calls/single-keys.ts';
import type { TransactionOperation } from '../../gen/operations.ts';
import type { Credentials } from '../../http/credentials.ts';
import type { Answer } from '../../http/fetch.ts';
import type { HttpCall } from '../../http/http-call.ts';
import { buildHttpCall } from '../../http/operation-call.ts';
import type { Entry } from '../../model/entry.ts';
import { KvError } from '../../model/errors.ts';
import type { CallOptions } from '../../model/options.ts';
import { Slots } from '../../runtime/slots.ts';

interface JobWrites {
  readonly putOfId: TransactionOperation;
  readonly putOfJob: TransactionOperation;
  /** The revision that the key of the id must have. 0 means that it is absent. */
  readonly idRevision: number;
}

interface Addition extends JobWrites {
  readonly namespace: string;
  /** The key of the id. */
  readonly key: string;
}

/** Whether the job was added. If the id was known, its key instead, unless the caller may not read that. */
type AdditionResult = boolean | Entry;

/** The size of an addition in a transaction, apart from its keys and its job. */
const FIELDS_BYTES = 430;
/** After this many shared transactions have failed, a job is sent alone. */
const SHARED_ATTEMPTS_MAX = 2;

const ADDITION_KIND: BatchKind<Addition & BatchItem> = {
  itemsMax: 256,
  bytesMax: 340 * 1_024,
  // A UTF-16 code unit takes up to three bytes in UTF-8.
  estimateBytes: ({ key, putOfJob: { key: jobKey, value = '' } }) =>
    FIELDS_BYTES + 3 * (2 * key.length + jobKey.length + value.length),
  buildRequest,
  // After a failed comparison, no item has a result.
  parseResults: (answer) => (hasSucceeded(answer) ? ALL_ADDED : []),
};
const ALL_ADDED = Array.from({ length: ADDITION_KIND.itemsMax }, () => true);

const batchesByPipeline = new WeakMap<Pipeline, Batches<Addition & BatchItem>>();

/** Of the waiting calls with one id, only the first is sent. */
export function addUnlessKnown(
  context: CallContext,
  job: JobWrites,
  options: CallOptions,
): Promise<AdditionResult> {
  const { pipeline, namespace, credentials } = context;
  const write: MergeableWrite & Addition = {
    ...job,
    namespace,
    key: job.putOfId.key,
    scope: 'job',
    operation: 'AddJob',
    options,
    async send(writes, ...how) {
      const result = await add(pipeline, writes[0] as Addition, ...how);
      return writes.map((_write, i) => (result === true ? i === 0 : result));
    },
  };
  const run = () => pipeline.mergedWrites.run(write, credentials) as Promise<AdditionResult>;
  return context.observe('Transaction', undefined, options, run);
}

async function add(
  pipeline: Pipeline,
  addition: Addition,
  credentials: Credentials,
  options: CallOptions,
): Promise<AdditionResult> {
  const { namespace, key, putOfId, putOfJob } = addition;
  let { idRevision } = addition;
  const send = (needsOwnRequest: boolean) => {
    const sent = { namespace, key, putOfId, putOfJob, idRevision };
    const singleKeyCall = { buildRequest: () => buildRequest([sent]), parseResult: hasSucceeded };
    const item = { ...sent, scope: namespace, options, singleKeyCall, needsOwnRequest };
    return batchesOf(pipeline).run(item, credentials);
  };
  for (let attempt = 0; attempt < SHARED_ATTEMPTS_MAX; attempt++) {
    const isNew = await send(false);
    if (isNew === true) return true;
    try {
      const read = pipeline.gets.run(buildGetItem({ namespace, key }, options), credentials);
      const known = (await read) as Entry | undefined;
      if (known === undefined) idRevision = 0;
      else if (known.revision !== idRevision) return known;
    } catch (thrown) {
      // A producer need not have the right to read.
      if (!KvError.is(thrown, 'PERMISSION_DENIED')) throw thrown;
      if (isNew === false) return false;
      break;
    }
  }
  return (await send(true)) === true;
}

function batchesOf(pipeline: Pipeline): Batches<Addition & BatchItem> {
  const batches =
    batchesByPipeline.get(pipeline) ?? new Batches(pipeline.transport, ADDITION_KIND, new Slots(1));
  batchesByPipeline.set(pipeline, batches);
  return batches;
}

function buildRequest(additions: readonly Addition[]): HttpCall {
  return buildHttpCall('Transaction', {
    namespace: additions[0]?.namespace ?? '',
    compare: additions.map(({ key, idRevision: number }) => ({
      key,
      target: 'mod_revision',
      number,
    })),
    success: additions.flatMap(({ putOfId, putOfJob }) => [putOfId, putOfJob]),
  });
}

function hasSucceeded({ text }: Answer): boolean {
  return (JSON.parse(text) as { readonly succeeded?: boolean }).succeeded === true;
}
