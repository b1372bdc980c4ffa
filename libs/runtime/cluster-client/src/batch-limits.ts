/** The sizes at which a client cuts its batches: those of the contract, or lower ones. */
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
