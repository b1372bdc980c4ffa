/**
 * Detects that the store being backed up has been replaced, as after the loss of all nodes or a
 * recovery. Uses the same rules as a gateway without a disk, so that gateways and the backup
 * service follow the same store.
 */
import { ClusterChoice } from '@kvstore/cluster-client';
import {
  type Bus,
  type BusSubscription,
  decodeAnnouncement,
  type FrameCodec,
  FrameKind,
  type Subjects,
} from '@kvstore/contract';
import type { Clock, NodeId } from '@kvstore/std';

export interface StoreMonitorOptions {
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly clock: Clock;
  /** Identifies the store that is backed up. */
  readonly clusterTag: number;
  /** The initial members of the store. The leader's announcements update the list. */
  readonly members: readonly NodeId[];
  /** Called when the store has been silent for a while, and another store has a leader. */
  readonly onReplaced: () => void;
  /** Called when both stores are running. `detail` names their members. */
  readonly onOtherStore: (detail: string) => void;
}

export function monitorStore(options: StoreMonitorOptions): BusSubscription {
  const { bus, frames, subjects, clock, clusterTag, members, onReplaced, onOtherStore } = options;
  const choice = new ClusterChoice({ onOtherStore }, clock);
  // Make the backed-up store the initial choice, as if its announcement had just arrived.
  choice.receiveAnnouncement({ clusterTag, members });
  return bus.subscribe(subjects.announcement, ({ payload }) => {
    const announcement = frames.receive(payload, FrameKind.announcement, decodeAnnouncement)?.body;
    if (announcement !== undefined && choice.receiveAnnouncement(announcement) === 'changed')
      onReplaced();
  });
}
