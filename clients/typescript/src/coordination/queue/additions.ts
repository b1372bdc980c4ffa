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
import { putOperation } from '../../keys/atomic.ts';
import { KvError } from '../../model/errors.ts';
import type { CallOptions } from '../../model/options.ts';
import { Slots } from '../../runtime/slots.ts';

interface Addition {
  readonly namespace: string;
  /** The key of the id. */
  readonly key: string;
  readonly putOfJob: TransactionOperation;
}

/** The size of an addition in a transaction, apart from its keys and its job. */
const FIELDS_BYTES = 400;
/** After this many shared transactions have failed, a job is sent alone. */
const SHARED_ATTEMPTS_MAX = 2;

const ADDITION_KIND: BatchKind<Addition & BatchItem> = {
  // A transaction has 512 operations, and a job takes two.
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

/** Returns false if the id is known. Of the waiting calls with one id, only the first is sent. */
export function addUnlessKnown(
  context: CallContext,
  idKey: string,
  putOfJob: TransactionOperation,
  options: CallOptions,
): Promise<boolean> {
  const { pipeline, namespace, credentials } = context;
  const write: MergeableWrite & Addition = {
    namespace,
    key: idKey,
    putOfJob,
    scope: 'job',
    operation: 'AddJob',
    options,
    async send(writes, ...how) {
      const isNew = await add(pipeline, writes[0] as Addition, ...how);
      return writes.map((_write, i) => isNew && i === 0);
    },
  };
  const run = () => pipeline.mergedWrites.run(write, credentials) as Promise<boolean>;
  return context.observe('Transaction', undefined, options, run);
}

async function add(
  pipeline: Pipeline,
  addition: Addition,
  credentials: Credentials,
  options: CallOptions,
): Promise<boolean> {
  const { namespace, key, putOfJob } = addition;
  const singleKeyCall = { buildRequest: () => buildRequest([addition]), parseResult: hasSucceeded };
  const item = { namespace, key, putOfJob, scope: namespace, options, singleKeyCall };
  const send = (needsOwnRequest: boolean) =>
    batchesOf(pipeline).run({ ...item, needsOwnRequest }, credentials);
  for (let attempt = 0; attempt < SHARED_ATTEMPTS_MAX; attempt++) {
    const isNew = await send(false);
    if (isNew !== undefined) return isNew === true;
    try {
      const read = pipeline.gets.run(buildGetItem({ namespace, key }, options), credentials);
      if ((await read) !== undefined) return false;
    } catch (thrown) {
      // A producer need not have the right to read.
      if (KvError.is(thrown, 'PERMISSION_DENIED')) break;
      throw thrown;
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
    compare: additions.map(({ key }) => ({ key, target: 'mod_revision', number: 0 })),
    success: additions.flatMap(({ key, putOfJob }) => [putOperation(key, ''), putOfJob]),
  });
}

function hasSucceeded({ text }: Answer): boolean {
  return (JSON.parse(text) as { readonly succeeded?: boolean }).succeeded === true;
}
