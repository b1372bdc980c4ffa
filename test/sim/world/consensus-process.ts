/** One incarnation of a consensus: the real sequencer over the real log files on a simulated disk. */
import {
  ControlOperation,
  type LeaseBoard,
  type MemberQuestion,
  type StatusRequest,
  type StorageLanes,
} from '@kvstore/contract';
import type { Entry } from '@kvstore/raft';
import { openHardState, openSegmentedLog, openStarts, type StartFileOptions } from '@kvstore/disk';
import {
  GatewayBoard,
  lastConfigurationOf,
  type LogStore,
  Sequencer,
  type SequencerConfig,
  type SequencerNotice,
  type StartStore,
} from '@kvstore/sequencer';
import { logIndex, SeededRandom } from '@kvstore/std';
import { answerControl } from '@kvstore/testing';
import { CLUSTER_ID, IDENTITY, labelOf } from './identity.ts';
import {
  type MemberStartOptions,
  senderOf,
  serveHello,
  type StartState,
  tellStart,
} from './member-start.ts';
import type { SimDisk } from './sim-disk.ts';
import { type StoreWitness, WatchedHardState, WatchedLog } from './watched-stores.ts';

export interface ConsensusOptions extends MemberStartOptions {
  readonly disk: SimDisk;
  readonly seed: number;
  readonly segmentBytes: number;
  readonly config: Partial<SequencerConfig>;
  /** Whether this node has held entries and votes before. */
  readonly mustExist: boolean;
  /** Whether the node announces its start before it takes part, as in production. */
  readonly tellsStarts: boolean;
  readonly onStarts: (starts: StartStore) => void;
  readonly leaseBoard: LeaseBoard;
  readonly storageLanes: StorageLanes | undefined;
  readonly witness: StoreWitness;
  readonly onFatal: (error: unknown) => void;
  readonly onNotice: (notice: SequencerNotice) => void;
}

/** Rejects when the files cannot be trusted. */
export async function startConsensus(options: ConsensusOptions): Promise<Sequencer> {
  const { process, node, voters, lanes, segmentBytes, mustExist, witness } = options;
  const disk = options.disk.mount(process);
  const directory = 'consensus/g0';
  const shared = {
    disk,
    label: labelOf(node),
    mustExist,
    clock: process.clock,
    timers: process.timers,
  };
  const hardStates = await openHardState({ ...shared, directory });
  const log = await openSegmentedLog({
    ...shared,
    directory: `${directory}/log`,
    segmentBytes,
    onTornTail: (lastIndex) => hardStates.recordTornTail(lastIndex),
  });
  if (hardStates.tornTail !== undefined) witness.tornTail(hardStates.tornTail);
  const state = options.tellsStarts
    ? await openState(options, { ...shared, directory })
    : undefined;
  if (state !== undefined) {
    state.term = () => hardStates.recovered.term;
    serveHello(options, state);
    const configuration = lastConfigurationOf(log.recovered, voters);
    const isRepaired = await tellStart(options, state, hardStates, configuration);
    // Also reported at later starts, because the process may have been killed between the repair
    // and its report.
    if (hardStates.repairTerm > 0) witness.repaired(hardStates.repairTerm, isRepaired);
  }
  witness.recovered(log.recovered.base, await everyEntry(log), hardStates.recovered);
  const sequencer = new Sequencer({
    ...IDENTITY,
    node,
    voters,
    lanes,
    incarnation: process.incarnation,
    log: new WatchedLog(log, witness),
    hardStates: new WatchedHardState(hardStates, witness),
    clock: process.clock,
    timers: process.timers,
    random: new SeededRandom(options.seed),
    config: options.config,
    leaseBoard: options.leaseBoard,
    ...(options.storageLanes && { storageLanes: options.storageLanes }),
    onFatal: options.onFatal,
    onNotice: options.onNotice,
  });
  if (state === undefined) serveHello(options);
  else state.term = () => sequencer.status().term;
  serveControl(options, sequencer);
  await sequencer.start(CLUSTER_ID);
  return sequencer;
}

async function openState(
  { process, onStarts }: ConsensusOptions,
  files: Pick<StartFileOptions, 'disk' | 'directory' | 'label'>,
): Promise<StartState> {
  const { incarnation } = process;
  const newToken = (): string => `start-${incarnation}`;
  const starts = await openStarts({ ...files, incarnation, newToken });
  onStarts(starts);
  return { starts, term: () => 0 };
}

/** Answers the status and membership requests that Nest serves in production. */
function serveControl(options: ConsensusOptions, sequencer: Sequencer): void {
  const { process, lanes } = options;
  const sender = senderOf(options);
  const serve = (operation: ControlOperation, answer: (request: unknown) => unknown): void => {
    answerControl(lanes.control, { ...IDENTITY, sender }, operation, answer);
  };
  const board = new GatewayBoard();
  serve(ControlOperation.status, (request) =>
    board.answer(request as StatusRequest, sequencer.status()),
  );
  serve(ControlOperation.members, (question) => {
    process.membersAskedMs = process.clock.monotonicMs();
    return sequencer.handleMemberRequest(question as MemberQuestion);
  });
}

async function everyEntry(log: LogStore): Promise<readonly Entry[]> {
  const { base, last } = log.recovered;
  const first = (base?.position.index ?? 0) + 1;
  const entries: Entry[] = [];
  while (first + entries.length <= last.index) {
    entries.push(...(await log.read(logIndex(first + entries.length), 1 << 20)));
  }
  return entries;
}
