import { MemoryBus } from '@kvstore/bus';
import {
  encodeAnnouncement,
  FrameCodec,
  FrameKind,
  type SenderRole,
  Subjects,
} from '@kvstore/contract';
import { LOG_START, nodeId, term } from '@kvstore/std';
import { announcementWith, eventually } from '@kvstore/testing';
import { NodeDiscovery } from './heard-nodes.ts';

const node = nodeId('node-1');
const subjects = new Subjects('dev', 'g0');
const framesOf = (role: SenderRole, name: string, secretByte = 1): FrameCodec =>
  new FrameCodec({
    cluster: 'dev',
    group: 'g0',
    secret: new Uint8Array(32).fill(secretByte),
    sender: { role, name, incarnation: 1 },
  });

test('nodes are known by announcements, beacons, votes and hellos, if they have the secret', async () => {
  const bus = new MemoryBus();
  const heard = new NodeDiscovery({ node, bus, subjects, frames: framesOf('consensus', node) });
  const send = (
    subject: string,
    from: FrameCodec,
    kind: FrameKind,
    body: Uint8Array = Buffer.from('{}'),
  ) => bus.publish(subject, from.seal(kind, term(1), body));
  const { index, chain } = LOG_START;
  const announcement = encodeAnnouncement(
    announcementWith({
      commitIndex: index,
      chain,
      cutPoint: index,
      flushTo: index,
      archiveFrom: index,
      members: [node, nodeId('node-2')],
    }),
  );
  const hello = subjects.control('consensus', node, 'hello');
  send(subjects.beacon, framesOf('storage', 'node-9', 2), FrameKind.beacon);
  send(hello, framesOf('gateway', 'gateway-1'), FrameKind.controlRequest);
  send(
    subjects.announcement,
    framesOf('consensus', 'node-2'),
    FrameKind.announcement,
    announcement,
  );
  send(subjects.beacon, framesOf('storage', 'node-3'), FrameKind.beacon);
  send(subjects.consensus(node, 'vote'), framesOf('consensus', 'node-4'), FrameKind.raft);
  send(hello, framesOf('consensus', 'node-5'), FrameKind.controlRequest);
  await eventually('the last one is heard', () => heard.nodes.includes(nodeId('node-5')));
  expect(heard.nodes).toEqual(['node-2', 'node-3', 'node-4', 'node-5']);
  heard.stop();
  await bus.close();
});
