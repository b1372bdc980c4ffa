/** Encodes waiting writes into a batch. Pure: `Writer` decides what is sent, when and how often. */
import { encodeCommand } from '@kvstore/state-machine';
import { appendCommand, beginBatch } from '@kvstore/contract';
import { ByteWriter } from '@kvstore/std';
import type { BatchLimits } from './batch-limits.ts';
import type { PendingWrite } from './outstanding-batch.ts';
import type { Session } from './session.ts';

/** How much of `bytesMax` is for fields that most writes lack, such as an idempotency key. */
const USUAL_SLACK_BYTES = 448;

/** Upper bound of the encoded size of all requests. */
export function bytesOf(requests: readonly PendingWrite[]): number {
  return requests.reduce((sum, request) => sum + request.bytesMax, 0);
}

/** Returns how many requests from `start` fit in the next batch, at least one. */
export function nextBatchSize(
  queue: readonly PendingWrite[],
  start: number,
  limits: BatchLimits,
): number {
  let bytes = 0;
  let count = 0;
  for (let i = start; i < queue.length && count < limits.writesMax; i++) {
    bytes += (queue[i] as PendingWrite).bytesMax;
    if (count > 0 && bytes > limits.writeBytesMax) break;
    count += 1;
  }
  return count;
}

export function encodeBatch(
  session: Session,
  batchNo: number,
  requests: readonly PendingWrite[],
): Uint8Array {
  // The capacity is only an estimate: the writer grows if needed.
  let capacity = 64;
  for (const request of requests) capacity += Math.max(request.bytesMax - USUAL_SLACK_BYTES, 64);
  const writer = ByteWriter.pooled(capacity);
  beginBatch(writer, {
    session: session.id,
    batchNo,
    // All batches with a lower number have ended, so the state machine may drop their outcomes.
    doneBelow: session.doneBelow,
    commands: requests.length,
  });
  for (const { command, allowedBy } of requests) {
    // `allowedBy` is the revision of the access rules under which the command was authorized, or 0
    // if the store has no rules. Then the command needs no header.
    const header = allowedBy === 0 ? undefined : { allowedBy };
    appendCommand(writer, (into) => encodeCommand(into, command, header));
  }
  return writer.finish();
}
