/**
 * Limits the chunks of large values that all threads together have in flight. Each chunk needs a
 * slot, which the main thread (index 0) grants. The other threads report the latency of their small
 * writes to the main thread, so that uploads slow down when they delay writes on any thread. The
 * chunks themselves stay in their thread.
 */
import type { KvCluster } from '@kvstore/cluster-client';
import type { GatewayThread } from '@kvstore/lifecycle';
import { crash } from '@kvstore/std';
import { isSmallWrite, createChunkShare, type SmallWrites } from '../values/chunk-share.ts';
import { Slots } from '../values/slots.ts';
import { CHUNKS_AT_ONCE, type ValueBounds } from '../values/values.ts';

type Client = Pick<KvCluster, 'onWriteDecided'>;

const TAKE = 'take chunk slot';
const RELEASE = 'release chunk slot';
const SMALL_WRITES = 'small writes';
/** A thread reports its small writes at most this often. */
const REPORT_MS = 25;

/**
 * Returns the real slots on the main thread. Any other thread gets a proxy that asks thread 0 for
 * each slot.
 */
export function shareSlots(thread: GatewayThread, client: Client): ValueBounds['slots'] {
  if (thread.index === 0) return serveSlots(thread, client);
  reportSmallWrites(thread, client);
  const take = thread.channel<undefined, number>(TAKE);
  const release = thread.channel<number>(RELEASE);
  return {
    async run(work) {
      const grantId = await take.ask(0, undefined);
      try {
        return await work();
      } finally {
        release.post(0, grantId);
      }
    },
  };
}

/**
 * Runs on the main thread: creates the slots, and handles the other threads' messages. `TAKE` is
 * answered with a grant id once a slot is free, and `RELEASE` gives that id back.
 */
function serveSlots(thread: GatewayThread, client: Client): Slots {
  const share = createChunkShare(client, CHUNKS_AT_ONCE);
  const slots = new Slots(CHUNKS_AT_ONCE, { share });
  const releaseByGrantId = new Map<number, () => void>();
  let lastGrantId = 0;
  thread.channel<undefined, number>(TAKE, () => {
    const granted = Promise.withResolvers<number>();
    // `slots.run` occupies a slot until the promise of its work resolves. Keep that promise's
    // `resolve` function (`release`) until the other thread gives the slot back.
    const onSlotTaken = (release: () => void): void => {
      lastGrantId += 1;
      releaseByGrantId.set(lastGrantId, release);
      granted.resolve(lastGrantId);
    };
    slots.run(() => new Promise<void>(onSlotTaken)).catch(crash);
    return granted.promise;
  });
  thread.channel<number>(RELEASE, (grantId) => {
    releaseByGrantId.get(grantId)?.();
    releaseByGrantId.delete(grantId);
  });
  thread.channel<SmallWrites>(SMALL_WRITES, (writes) => {
    share.recordWrites(writes, performance.now());
  });
  return slots;
}

function reportSmallWrites(thread: GatewayThread, client: Client): void {
  const channel = thread.channel<SmallWrites>(SMALL_WRITES);
  let unreported = { writes: 0, sumMs: 0, slowestMs: 0 };
  let reportedMs = -Infinity;
  client.onWriteDecided = (request, sentMs, answeredMs) => {
    if (!isSmallWrite(request)) return;
    unreported.writes += 1;
    unreported.sumMs += answeredMs - sentMs;
    unreported.slowestMs = Math.max(unreported.slowestMs, answeredMs - sentMs);
    if (answeredMs - reportedMs < REPORT_MS) return;
    channel.post(0, unreported);
    unreported = { writes: 0, sumMs: 0, slowestMs: 0 };
    reportedMs = answeredMs;
  };
}
