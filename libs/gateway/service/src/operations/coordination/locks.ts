/**
 * The API's lock methods. A lock is a key with its holder's lease attached. Each attempt to take or
 * release a lock is one transaction, called a step (`lock-steps.ts`). Its result either says that
 * it has changed the lock, or describes the existing key as `holder`. That may also be an ordinary
 * key of the same name, without a lease: it blocks `LockAcquire`, although `LockGet` reports the
 * lock as free.
 */
import { conditionFailed, failure, type Failure, isFailure, withField } from '@kvstore/contract';
import type { Change } from '@kvstore/state-machine';
import { assert } from '@kvstore/std';
import { isRemoval, keyChange } from '../../kv/key-change.ts';
import { checkKey, checkValue } from '../../kv/kv-input.ts';
import type { PlaceInLine } from '../../kv/lock-lines.ts';
import { type Lock, type LockHolder, releaseLock, takeLock } from '../../kv/lock-steps.ts';
import { bytesOf, validatedNamespace } from '../fields.ts';
import { checkLeaseExists, leaseIdOf } from './leases.ts';
import type { Handlers } from '../operation.ts';
import { TimeLeft } from '../time-left.ts';

const CONFLICT = 409;
const NOT_A_LOCK = 'a key with this name exists, but it has no lease and so is not a lock';
const STOPPING = failure(
  'UNAVAILABLE',
  'The lock was not taken: the gateway is stopping. Try again.',
);
/** The part of a request's time that may be spent waiting. The rest is for taking the lock. */
const WAITING_SHARE = 0.75;

export const lockHandlers = {
  // Tries to take the lock. If another lease holds it and `wait` is set, waits until the key is
  // removed and tries again, for as long as the timeout allows.
  LockAcquire: async (request, context) => {
    const { name, value } = request;
    const lock = lockOf(request);
    const lease = leaseIdOf(request);
    const refusal = checkName(lock) ?? checkValue(value);
    if (refusal !== undefined) return refusal;
    const time = new TimeLeft(context.timeoutMs);
    const reservedForTakingMs = Math.ceil(context.timeoutMs * (1 - WAITING_SHARE));
    let place: PlaceInLine | undefined;
    try {
      for (;;) {
        // A client that has disconnected must not get the lock: it would hold it without knowing, for
        // as long as it keeps its lease alive.
        if (context.call.hasDisconnected())
          return failure('DEADLINE_EXCEEDED', 'The client has disconnected.');
        const found = await takeLock({ ...context, time }, lock, { lease, value });
        if (isFailure(found)) return found;
        if (found.hasChangedLock) return { name, revision: found.revision };
        const { holder, revision } = found;
        assert(holder !== undefined, 'a lock that could not be taken must have a holder');
        // The caller already holds the lock, for example because this request is a retry.
        if (holder.lease === lease) return { name, revision: holder.createRevision };
        // Check the lease before waiting. Otherwise the client would learn that its lease has expired
        // only when the lock becomes free.
        const leaseFailure = await checkLeaseExists(
          lock.namespace,
          lease,
          context.client,
          revision,
          time.ms,
        );
        if (leaseFailure !== undefined) return leaseFailure;
        const stillHeld = { ...lockHeld('Nothing was changed', holder), http: CONFLICT };
        const waitMs = time.ms - reservedForTakingMs;
        if (!request.wait || waitMs <= 0) return stillHeld;
        const { waits, lockLines } = context.gateway;
        place ??= lockLines.join(lock);
        const turn = place.turn();
        // Each request in line has a watch, so that the limits of watches bound the line.
        const matches = turn === undefined ? isRemoval : isTakenBy(lease);
        const waitResult = await keyChange(
          context.client,
          waits,
          lock,
          revision,
          waitMs,
          matches,
          turn,
        );
        if (waitResult === 'late') return stillHeld;
        if (waitResult === 'stopping') return STOPPING;
        if (waitResult !== 'changed') return waitResult;
      }
    } finally {
      place?.leave();
    }
  },
  LockGet: async (request, { kv, timeoutMs }) => {
    const { name } = request;
    const options = { consistency: { kind: 'linearizable' as const }, minRevision: undefined };
    const found = await kv.get(
      { ...lockOf(request), ...options, atRevision: undefined, allowance: 'lock checks' },
      timeoutMs,
    );
    if (isFailure(found)) {
      return found.code === 'KEY_NOT_FOUND' ? { ...found, detail: 'The lock is free.' } : found;
    }
    const { value, createRevision: revision, lease } = found.entry;
    if (lease !== undefined) return { name, value, revision, lease };
    return failure('KEY_NOT_FOUND', `The lock is free: ${NOT_A_LOCK}.`);
  },
  LockRelease: async (request, context) => {
    const lock = lockOf(request);
    const lease = leaseIdOf(request);
    const refusal = checkName(lock);
    if (refusal !== undefined) return refusal;
    const time = new TimeLeft(context.timeoutMs);
    const found = await releaseLock({ ...context, time }, lock, lease);
    if (isFailure(found)) return found;
    // `holder` is set only if the key exists and does not belong to this lease. Releasing a free
    // lock succeeds, with `existed: false`.
    if (found.holder !== undefined) return lockHeld('The lock was not released', found.holder);
    return { revision: found.revision, existed: found.hasChangedLock };
  },
} satisfies Partial<Handlers>;

/** A retry of a request may have taken the lock for the same lease. */
function isTakenBy(lease: number): (change: Change) => boolean {
  return ({ record }) => record.kind === 'value' && record.lease === lease;
}

function lockOf(request: { readonly namespace: string; readonly name: string }): Lock {
  return { namespace: validatedNamespace(request), key: bytesOf(request.name) };
}

function checkName({ key }: Lock): Failure | undefined {
  const refusal = checkKey(key);
  return refusal && withField(refusal, 'name');
}

function lockHeld(what: string, { lease, createRevision }: LockHolder): Failure {
  const why =
    lease === undefined
      ? NOT_A_LOCK
      : `another lease has held the lock since revision ${createRevision}`;
  const reason = lease === undefined ? 'not-a-lock' : 'lock-held';
  const extra = { create_revision: createRevision };
  return conditionFailed(reason, `${what}: ${why}.`, { extra });
}
