import { ClusterChoice } from '@kvstore/cluster-client';
import {
  ANNOUNCEMENT_LISTEN_MS,
  clusterTagOf,
  type ConsensusStatus,
  decodeAnnouncement,
  type FrameCodec,
  FrameKind,
  type Lanes,
  type Subjects,
  tryRequestControl,
} from '@kvstore/contract';
import { systemClock } from '@kvstore/lifecycle';
import type { NodeId } from '@kvstore/std';

const STATUS_TIMEOUT_MS = 1_000;
const POLL_INTERVAL_MS = 250;

/**
 * Polls the members until one reports the cluster id, which is assigned when the cluster is
 * founded.
 *
 * The founders (the initial members) may all have left, so the current members are taken from
 * commit announcements.
 *
 * If the cluster was founded again under the same name, a leftover member of the old cluster may
 * still answer with the old id. `expectedClusterTag`, if given, says which cluster is the right one. Otherwise
 * this function first waits up to `ANNOUNCEMENT_LISTEN_MS` for an announcement, and prefers the
 * cluster whose leader sent that announcement.
 */
export async function pollClusterId(
  { lanes, subjects }: { readonly lanes: Lanes; readonly subjects: Subjects },
  frames: FrameCodec,
  founders: readonly NodeId[],
  expectedClusterTag: number | undefined,
): Promise<string> {
  const clusterChoice = new ClusterChoice({ diskTag: () => expectedClusterTag }, systemClock);
  const listenDeadlineMs = systemClock.monotonicMs() + ANNOUNCEMENT_LISTEN_MS;
  const isDoneListening = (): boolean =>
    (expectedClusterTag ?? clusterChoice.tag) !== undefined ||
    systemClock.monotonicMs() >= listenDeadlineMs;
  let nodes = founders;
  const announcementSubscription = lanes.control.subscribe(subjects.announcement, ({ payload }) => {
    const announcement = frames.receive(payload, FrameKind.announcement, decodeAnnouncement)?.body;
    if (announcement !== undefined && clusterChoice.receiveAnnouncement(announcement) !== 'foreign')
      nodes = announcement.members;
  });
  try {
    for (let attempt = 0; ; attempt++) {
      const node = nodes[attempt % nodes.length] as NodeId;
      const subject = subjects.control('consensus', node, 'status');
      const status = await tryRequestControl<ConsensusStatus>(
        lanes.control,
        frames,
        subject,
        {},
        STATUS_TIMEOUT_MS,
      );
      const id = status?.clusterId;
      if (id !== undefined && isDoneListening() && clusterChoice.acceptsCluster(clusterTagOf(id)))
        return id;
      await new Promise((done) => setTimeout(done, POLL_INTERVAL_MS));
    }
  } finally {
    announcementSubscription.unsubscribe();
  }
}
