/**
 * Answers hello requests for a consensus. In seeds with disk rollbacks, also runs the steps that
 * come before it takes part.
 */
import {
  ControlOperation,
  decodeDiskStart,
  FrameCodec,
  type Hello,
  type HelloRequest,
  type Lanes,
  type Sender,
  SenderRole,
  Subjects,
} from '@kvstore/contract';
import type { Configuration } from '@kvstore/raft';
import {
  checkAndRecordStart,
  type HardStateStore,
  type StartStore,
  takePart,
} from '@kvstore/sequencer';
import type { NodeId } from '@kvstore/std';
import { answerControl } from '@kvstore/testing';
import { CLUSTER_ID, IDENTITY } from './identity.ts';
import type { SimProcess } from './sim-process.ts';

export interface MemberStartOptions {
  readonly process: SimProcess;
  readonly node: NodeId;
  /** Empty for a node that is to be admitted. */
  readonly voters: readonly NodeId[];
  readonly lanes: Lanes;
  /** Called when `node` has durably recorded this start. */
  readonly onRemembered: (node: NodeId, token: string) => void;
}

export interface StartState {
  readonly starts: StartStore;
  /** The highest term that the node has entered. */
  term: () => number;
}

export function senderOf({ node, process }: MemberStartOptions): Sender {
  return { role: SenderRole.consensus, name: node, incarnation: process.incarnation };
}

export function serveHello(options: MemberStartOptions, state?: StartState): void {
  const { process, node, voters, lanes } = options;
  const sender = senderOf(options);
  // A founder's disk is known to belong to the cluster; any other node's disk is empty until it is
  // admitted.
  const clusterId = voters.length > 0 ? CLUSTER_ID : undefined;
  const member = { clusterId, disk: `disk-${node}`, founders: undefined };
  const { role } = sender;
  const hello: Hello = { role, member, name: node, process: process.address, running: true };
  answerControl(lanes.control, { ...IDENTITY, sender }, ControlOperation.hello, async (request) => {
    const { start } = request as HelloRequest;
    if (state === undefined || start === undefined) return hello;
    const told = decodeDiskStart(start);
    const forgotten = await checkAndRecordStart(state.starts, told);
    if (forgotten === undefined) options.onRemembered(node, told.mark.token);
    const more = { term: state.term(), start: state.starts.ownStart, forgotten };
    return { ...hello, member: { ...member, ...more } };
  });
}

/**
 * Resolves when the replica may start. The result says whether its disk was an older copy and is
 * being repaired.
 */
export async function tellStart(
  options: MemberStartOptions,
  { starts }: StartState,
  hardStates: HardStateStore,
  configuration: Configuration,
): Promise<boolean> {
  const { process, node, lanes } = options;
  const before = hardStates.repairTerm;
  await takePart({
    node,
    configuration,
    starts,
    hardStates,
    clusterId: CLUSTER_ID,
    nodes: [],
    bus: lanes.control,
    frames: new FrameCodec({ ...IDENTITY, sender: senderOf(options) }),
    subjects: new Subjects(IDENTITY.cluster, IDENTITY.group),
    process: process.address,
    timers: process.timers,
    onNotice: () => undefined,
  });
  return hardStates.repairTerm > before;
}
