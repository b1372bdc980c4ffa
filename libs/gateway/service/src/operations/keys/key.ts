/**
 * The handlers of Put, Get and Delete, for all protocols. They take and return the cluster's
 * internal types instead of the API messages declared in `proto/`. So the fast codecs of REST and
 * gRPC convert directly between the wire format and the internal types.
 */
import type { GetRequest, PutRequest } from '@kvstore/cluster-client';
import { type Failure, isFailure } from '@kvstore/contract';
import { reserveOrReread } from '../../answers/counted-reads.ts';
import type { Found } from '../../kv/kv-api.ts';
import type { Handler, OperationContext, PutInput } from '../operation.ts';
import { TimeLeft } from '../time-left.ts';

const NO_VALUE = new Uint8Array(0);

export const put: Handler<'Put'> = (input, { kv, timeoutMs }) => {
  if (isWhole(input)) return kv.put(input, timeoutMs);
  const { value, ...attributes } = input;
  return kv.putParts(attributes, value, timeoutMs);
};

export const get: Handler<'Get'> = async ({ read, wait }, context) => {
  const found = await context.kv.get(read, context.timeoutMs);
  if (isFailure(found)) return found;
  // `wait` asks for a long poll, which waits only if the client already has the current version.
  const shouldWait = wait !== undefined && wait.clientHasRevision(found.entry.modRevision);
  // Reserve memory for the entry. If none is free, wait for it and read the entry again.
  if (!shouldWait) return reserveOrReread(found, read, context);
  // The client has this value, so the wait need not keep it in memory.
  const foundWithoutValue = { ...found, entry: { ...found.entry, value: NO_VALUE } };
  return getIfChanged(foundWithoutValue, read, wait.ms, context);
};

/**
 * Waits up to `waitMs` for the key to change, and then reads it again. Returns `foundWithoutValue` if it does
 * not change.
 */
async function getIfChanged(
  foundWithoutValue: Found,
  read: GetRequest,
  waitMs: number,
  context: OperationContext,
): Promise<Found | Failure> {
  const { kv, gateway, timeoutMs } = context;
  const changedOrFailure = await kv.waitForChange(
    read,
    foundWithoutValue.revision,
    waitMs,
    gateway.waits,
  );
  if (changedOrFailure === false) return foundWithoutValue;
  if (changedOrFailure !== true) return changedOrFailure;
  const time = new TimeLeft(timeoutMs);
  // `isFollowUp` exempts this read from the rate limits, which the first read has passed.
  const found = await kv.get({ ...read, isFollowUp: true }, timeoutMs);
  return isFailure(found) ? found : reserveOrReread(found, read, context, time);
}

/** `input` also serves as the options of the delete (`strict`). */
export const deleteKey: Handler<'Delete'> = (input, { kv, timeoutMs }) =>
  kv.delete(input.command, timeoutMs, input);

/** Whether the value is in one buffer, as opposed to arriving in parts. */
function isWhole(input: PutInput): input is PutRequest {
  return input.value instanceof Uint8Array;
}
