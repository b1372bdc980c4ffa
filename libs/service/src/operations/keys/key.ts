/**
 * Put, Get and Delete, for all protocols. They take and return the types of the cluster, not the
 * declared messages, so that the fast codecs of REST and gRPC convert nothing twice.
 */
import type { PutRequest } from '@kvstore/cluster-client';
import { isFailure } from '@kvstore/contract';
import type { Handler, PutInput } from '../operation.ts';

export const put: Handler<'Put'> = (input, { kv, timeoutMs }) => {
  if (isWhole(input)) return kv.put(input, timeoutMs);
  const { value, ...attributes } = input;
  return kv.putParts(attributes, value, timeoutMs);
};

export const get: Handler<'Get'> = async ({ read, wait }, { kv, timeoutMs }) => {
  const found = await kv.get(read, timeoutMs);
  if (isFailure(found)) return found;
  const shouldWait = wait !== undefined && wait.isKnown(found.entry.modRevision);
  if (!shouldWait) return found;
  const changed = await kv.hasChanged(read, found.revision, wait.ms);
  if (typeof changed === 'object') return changed;
  return changed ? kv.get({ ...read, isFollowUp: true }, timeoutMs) : found;
};

export const deleteKey: Handler<'Delete'> = (input, { kv, timeoutMs }) =>
  kv.delete(input.command, timeoutMs, input);

function isWhole(input: PutInput): input is PutRequest {
  return input.value instanceof Uint8Array;
}
