/** A step is what a restore changes atomically: one key, or the keys of one transaction. */
import { Limits } from '@kvstore/contract';
import {
  JOINED_BYTES_MAX,
  type PreviewedChange,
  SMALL_TRANSACTION_MAX,
  tagBytesOf,
} from '@kvstore/state-machine';
import type { LogTimeMs } from '@kvstore/std';
import type { KeyAction } from '../restore-target.ts';
import type { ComparedKey } from './range-comparison.ts';

/** It holds no value, so many of them fit in memory. */
export interface Change extends PreviewedChange {
  readonly action: KeyAction;
  /** The mod revision that the key must still have. 0 means that it is absent. */
  readonly revision: number;
  /** The expiry that a put gives the key. */
  readonly expiresAt?: LogTimeMs | undefined;
}

export type Step = readonly Change[];

/** An upper bound for a key's comparison and operation in a transaction, without key, tags and value. */
const FIELDS_BYTES = 480;
/** Half of what a store lets all uploads stage. */
const UPLOADED_BYTES_MAX = 1024 ** 3;

export function changeOf({ key, action, present, restored }: ComparedKey): Change {
  const before = present && {
    valueBytes: present.chunks?.bytes ?? present.value.length,
    tagBytes: tagBytesOf(present.tags),
  };
  const written = restored && { valueBytes: restored.bytes, tagBytes: tagBytesOf(restored.tags) };
  const after = action === 'keep' ? before : written;
  const revision = present?.modRevision ?? 0;
  return { key, action, revision, expiresAt: restored?.expiresAt, before, after };
}

/** Whether the change adds nothing to the usage of any quota. */
export function isShrinking({ before, after }: Change): boolean {
  if (before === undefined || after === undefined) return after === undefined;
  const growth = after.valueBytes - before.valueBytes;
  return growth <= 0 && growth + after.tagBytes - before.tagBytes <= 0;
}

export function valueBytesOf(step: Step): number {
  return step.reduce((sum, change) => sum + writtenBytes(change), 0);
}

/** The bytes of values that the step's transaction can carry itself. Other values are uploaded ahead. */
export function inlineRoomOf(step: Step): number {
  return step.reduce<number>(
    (room, { key, after }) => room - FIELDS_BYTES - 2 * key.length - (after?.tagBytes ?? 0),
    Limits.transactionBytesMax,
  );
}

export function fitsOneTransaction(step: Step): boolean {
  const small = step.filter((change) => writtenBytes(change) <= Limits.inlineBytesMax);
  return (
    step.length <= SMALL_TRANSACTION_MAX &&
    inlineRoomOf(step) >= 0 &&
    valueBytesOf(small) <= JOINED_BYTES_MAX &&
    valueBytesOf(step) <= UPLOADED_BYTES_MAX
  );
}

function writtenBytes({ action, after }: Change): number {
  return action === 'put' ? (after?.valueBytes ?? 0) : 0;
}
