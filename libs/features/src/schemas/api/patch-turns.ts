/**
 * Queues the patches of each key. Under a schema, a patch uses optimistic concurrency: the gateway
 * reads the key and validates the result, and the state machine refuses the patch if the key was
 * written in between. So the patches of one key take turns in a gateway, and conflict only with
 * other gateways and other kinds of writes.
 *
 * Bounded: a patch waits no longer than its deadline, and a key has at most `WAITING_MAX` waiting
 * patches.
 */
import { setTimeout as sleep } from 'node:timers/promises';
import type { WriteResult } from '@kvstore/cluster-client';
import { failure, isFailure } from '@kvstore/contract';
import { RejectCode } from '@kvstore/state-machine';
import { withDeadline } from './validator.ts';

const WAITING_MAX = 1_000;
/**
 * A turn is one patch, with its retries. After `TURNS_IN_A_ROW` consecutive turns on one key, a
 * gateway pauses for `PAUSE_FACTOR` times the duration of the latest attempt. The pause lets other
 * gateways patch the key. Without it, the gateway nearest to the leader would win every conflict,
 * because its attempts finish first.
 */
const TURNS_IN_A_ROW = 16;
const PAUSE_FACTOR = 4;
const PAUSE_MS_MAX = 250;

const CONTENDED = failure(
  'OVERLOADED',
  'Nothing was changed: the key is written faster than its patches can be validated. Try again, or split the value into several keys.',
  { retryAfterMs: 100 },
);

interface Queue {
  /**
   * Resolves when all patches in the queue have ended, and never rejects. The value is an empty
   * placeholder, which `isFailure` can tell from a timeout.
   */
  allEnded: Promise<object>;
  /** The number of patches in the queue, including the running one. */
  patchCount: number;
  consecutiveTurns: number;
  /** The duration of the latest attempt. */
  attemptMs: number;
}

export class PatchTurns {
  readonly #queues = new Map<string, Queue>();

  /** Repeats `attempt` while it conflicts. `endMs` is the deadline on the `performance.now()` clock. */
  async run(key: string, endMs: number, attempt: () => Promise<WriteResult>): Promise<WriteResult> {
    const queue = this.#queues.get(key) ?? {
      allEnded: Promise.resolve({}),
      patchCount: 0,
      consecutiveTurns: 0,
      attemptMs: 0,
    };
    if (queue.patchCount >= WAITING_MAX) return CONTENDED;
    this.#queues.set(key, queue);
    const earlier = queue.allEnded;
    const ended = Promise.withResolvers<object>();
    queue.allEnded = earlier.then(() => ended.promise);
    queue.patchCount++;
    try {
      // Wait for the earlier patches. `withDeadline` returns a failure if the deadline comes first.
      if (isFailure(await withDeadline(endMs, earlier))) return CONTENDED;
      return await takeTurn(queue, endMs, attempt);
    } finally {
      ended.resolve({});
      // Keep the queue a little longer: a sequential client's next patch arrives only after this
      // one ends, and must count as a consecutive turn.
      setImmediate(() => {
        queue.patchCount--;
        if (queue.patchCount === 0) this.#queues.delete(key);
      });
    }
  }
}

async function takeTurn(
  queue: Queue,
  endMs: number,
  attempt: () => Promise<WriteResult>,
): Promise<WriteResult> {
  queue.consecutiveTurns++;
  if (queue.consecutiveTurns % TURNS_IN_A_ROW === 0) {
    await sleep(Math.min(PAUSE_FACTOR * queue.attemptMs, PAUSE_MS_MAX));
  }
  while (performance.now() < endMs) {
    const startMs = performance.now();
    const result = await attempt();
    queue.attemptMs = performance.now() - startMs;
    if (!isConflict(result)) return result;
  }
  return CONTENDED;
}

function isConflict(result: WriteResult): boolean {
  if (isFailure(result)) return false;
  return result.outcome.kind === 'rejected' && result.outcome.code === RejectCode.valueChanged;
}
