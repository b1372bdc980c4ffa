/**
 * Detects that this member was removed, and reports it to the operator. A removed member no longer
 * receives the log, so it may never see the entry that removed it. While it has no leader, a member
 * therefore asks the other members that it knows, with the same `hello` request that a new node
 * sends.
 */
import {
  type Bus,
  ControlOperation,
  type FrameCodec,
  requestHello,
  type Subjects,
} from '@kvstore/contract';
import type { Shutdown } from '@kvstore/lifecycle';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { Self } from '@kvstore/nest-kit';
import type { Sequencer } from '@kvstore/sequencer';
import { crash, type NodeId } from '@kvstore/std';

export interface RemovalMonitorOptions {
  readonly sequencer: Pick<Sequencer, 'configuration' | 'status'>;
  readonly node: NodeId;
  /** The members contacted at startup. A member without a log knows no others. */
  readonly nodes: readonly NodeId[];
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly self: Pick<Self, 'process'>;
  readonly log: EventLog;
  readonly shutdown: Pick<Shutdown, 'add'>;
  readonly periodMs?: number;
}

const PERIOD_MS = 5_000;
const REPLY_TIMEOUT_MS = 500;

/**
 * Starts the periodic check. The returned function checks on demand, even if there is a leader, and
 * resolves with whether this member was removed.
 */
export function monitorRemoval(options: RemovalMonitorOptions): () => Promise<boolean> {
  const { sequencer, node, log, shutdown, periodMs = PERIOD_MS } = options;
  let isRemoved = false;
  const check = async (): Promise<boolean> => {
    if (isRemoved) return true;
    const reporter = await findRemovalReporter(options);
    // Test `isRemoved` again, because a concurrent check may have logged the removal meanwhile.
    if (isRemoved) return true;
    if (reporter === undefined) return false;
    isRemoved = true;
    clearInterval(timer);
    log.event(
      'error',
      `${reporter} says that ${node} was removed: this member no longer takes part`,
      {
        remedy:
          'stop its processes; to use the machine again, start a node with another data_dir under a name that was never used',
      },
    );
    return true;
  };
  const timer = setInterval(() => {
    if (sequencer.status().leader === undefined) check().catch(crash);
  }, periodMs).unref();
  shutdown.add('removal watch', async () => clearInterval(timer));
  return check;
}

/** Asks the other members, and returns one that lists this node as removed, if any does. */
async function findRemovalReporter(options: RemovalMonitorOptions): Promise<NodeId | undefined> {
  const { sequencer, node, nodes, bus, frames, subjects, self } = options;
  const { voters, outgoing } = sequencer.configuration;
  const others = [...new Set([...nodes, ...voters, ...outgoing])].filter((each) => each !== node);
  const reporters = await Promise.all(
    others.map(async (other) => {
      const subject = subjects.control('consensus', other, ControlOperation.hello);
      const hello = await requestHello(bus, frames, subject, self.process, REPLY_TIMEOUT_MS);
      // Ignore answers from another cluster, which may have removed a different node of the same
      // name.
      if (hello?.member?.clusterId !== sequencer.status().clusterId) return undefined;
      return hello?.member?.removed?.includes(node) === true ? other : undefined;
    }),
  );
  return reporters.find((each) => each !== undefined);
}
