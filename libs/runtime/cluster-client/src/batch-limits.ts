/** Size limits for a client's batches. They default to the protocol's limits, and may be lower. */
import { Limits } from '@kvstore/contract';

export interface BatchLimits {
  readonly writesMax: number;
  /** Byte limit of a write batch. A single write always fits. */
  readonly writeBytesMax: number;
  readonly readsMax: number;
}

export const BATCH_LIMITS: BatchLimits = {
  writesMax: Limits.batchCommandsMax,
  writeBytesMax: Limits.batchBytesMax,
  readsMax: Limits.readBatchMax,
};
