/** Tests who receives the outcomes of an entry that was pulled before it arrived on the _live_ lane. */
import { MemoryBus } from '@kvstore/bus';
import {
  appendCommand,
  beginBatch,
  decodeOutcomesFrame,
  encodeEntryBody,
  encodeLive,
  encodeAnnouncement,
  encodePullReply,
  FrameKind,
} from '@kvstore/contract';
import { ByteWriter, LOG_START, logIndex, logTimeMs, nextChain, nodeId, term } from '@kvstore/std';
import { decodeOutcomes, encodeCommand } from '@kvstore/state-machine';
import { announcementWith, eventually, framesOf, testSubjects } from '@kvstore/testing';
import { replicaOn } from './replica.test-support.ts';

const node = nodeId('node-1');
const consensus = framesOf('consensus', node);
const gateway = framesOf('gateway', 'gateway-1');
const clusterTag = 1;

/** The first entry: the registration of a session. */
function registration() {
  const batch = new ByteWriter();
  beginBatch(batch, { session: 0, batchNo: 7, doneBelow: 0, commands: 1 });
  const command = { kind: 'register-session', ttlMs: 10_000 } as const;
  appendCommand(batch, (into) => encodeCommand(into, command));
  const body = encodeEntryBody({ stamp: logTimeMs(1), epoch: 0 }, [batch.finish()]);
  const [index, atTerm, kind] = [logIndex(1), term(1), 1 as const];
  const chain = nextChain(LOG_START.chain, index, atTerm, kind, body);
  return { index, term: atTerm, kind, chain, body };
}

test('the waiting gateway receives the outcome once, when the live message arrives', async () => {
  const bus = new MemoryBus();
  const entry = registration();
  const commitIndex = entry.index;
  const failures: unknown[] = [];
  const replica = replicaOn(bus, {
    node,
    clusterTag,
    onFatal: (error) => failures.push(error),
  });
  const told: string[] = [];
  bus.subscribe(testSubjects.gatewayOutcomes('gateway-1'), ({ payload }) => {
    const { session, batches } = decodeOutcomesFrame(
      gateway.open(payload, FrameKind.outcomes)!.body,
    );
    for (const { batchNo, bytes } of batches) {
      told.push(`${session} ${batchNo} ${decodeOutcomes(bytes).kind}`);
    }
  });
  bus.subscribe(testSubjects.consensus(node, 'pull'), (message) => {
    const body = encodePullReply({
      clusterTag,
      commitIndex,
      firstIndex: logIndex(1),
      entries: [entry],
    });
    message.respond(consensus.seal(FrameKind.pullReply, term(1), body));
  });
  replica.start();
  const announcement = encodeAnnouncement(
    announcementWith({ clusterTag, commitIndex, chain: entry.chain, members: [node] }),
  );
  bus.publish(
    testSubjects.announcement,
    consensus.seal(FrameKind.announcement, term(1), announcement),
  );
  await eventually('it is pulled and applied', () => replica.status().appliedIndex === 1);
  expect(told).toEqual([]);
  const live = encodeLive({ clusterTag, entry, routes: [{ home: node, gateway: 'gateway-1' }] });
  for (let times = 0; times < 2; times++) {
    bus.publish(testSubjects.live, consensus.seal(FrameKind.live, term(1), live));
  }
  await eventually('the gateway is told', () => told.length > 0);
  await replica.stop();
  await bus.close();
  expect(told).toEqual(['0 7 applied']);
  expect(failures).toEqual([]);
});
