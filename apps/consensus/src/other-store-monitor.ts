/**
 * Reacts when this member detects another store with the same name. The monitor always raises the
 * alarm.
 *
 * A member that has lost its disk may found a new store alone while the other members are
 * unreachable. The sign of that mistake is that the other store knows this member's node name,
 * either with a different disk or as a removed member. The new store then yields: it stops for
 * good.
 *
 * Invariants
 *   1. A store yields only if it has one member, and is unused: it holds no key, and its revision
 *      is at most 2 (`isUnusedStore`).
 *   2. Nothing is acknowledged between that check and the stop.
 *   3. A store that has yielded never takes part again, and none of its data is deleted.
 */
import {
  tryRequestControl,
  type Bus,
  ControlOperation,
  type FrameCodec,
  type MemberHello,
  requestHello,
  SenderRole,
  type StorageStatus,
  type Subjects,
  isUnusedStore,
} from '@kvstore/contract';
import type { EventLog } from '@kvstore/lifecycle/logs';
import type { Self } from '@kvstore/nest-kit';
import type { NodeContext, OtherStoreAlarm } from '@kvstore/process';
import { replicasOf } from '@kvstore/raft';
import type { Sequencer } from '@kvstore/sequencer';
import { isNodeId, type NodeId } from '@kvstore/std';
import { howToReplace } from './how-to-replace.ts';

export interface OtherStoreMonitorOptions {
  readonly context: Pick<NodeContext, 'node' | 'directory' | 'clock' | 'onFatal'>;
  readonly sequencer: Pick<Sequencer, 'configuration' | 'status'>;
  /** Stops the sequencer, which acknowledges nothing from the moment of the call. */
  readonly stop: () => Promise<void>;
  readonly alarm: Pick<OtherStoreAlarm, 'raise'>;
  readonly bus: Bus;
  readonly frames: FrameCodec;
  readonly subjects: Subjects;
  readonly self: Pick<Self, 'process'>;
  readonly log: EventLog;
}

const REPLY_TIMEOUT_MS = 500;
const CHECK_INTERVAL_MS = 250;

export class OtherStoreMonitor {
  readonly #options: OtherStoreMonitorOptions;
  #nextCheckMs = Number.NEGATIVE_INFINITY;
  #isChecking = false;
  /**
   * True once no further check is needed: this store has yielded, or its revision is too high for
   * it ever to yield.
   */
  #isDoneChecking = false;

  constructor(options: OtherStoreMonitorOptions) {
    this.#options = options;
  }

  /** Called for each frame that `sender` has sent as a member of another store. */
  onForeignFrame(sender: string): void {
    const { context, alarm } = this.#options;
    alarm.raise(`${sender} is a member of another store than ${context.node}`);
    if (this.#isChecking || this.#isDoneChecking || !this.#isOnlyMember || !isNodeId(sender))
      return;
    if (context.clock.monotonicMs() < this.#nextCheckMs) return;
    this.#isChecking = true;
    this.#yieldIfFoundedByMistake(sender).then(() => {
      this.#isChecking = false;
      this.#nextCheckMs = context.clock.monotonicMs() + CHECK_INTERVAL_MS;
    }, context.onFatal);
  }

  get #isOnlyMember(): boolean {
    const { context, sequencer } = this.#options;
    const members = replicasOf(sequencer.configuration);
    return members.length === 1 && members[0] === context.node;
  }

  /**
   * Asks `other` whether its store knows this node's name, then asks the local storage whether this
   * store is unused. Yields if both are true.
   */
  async #yieldIfFoundedByMistake(other: NodeId): Promise<void> {
    const { context, sequencer, bus, frames, subjects, self, log } = this.#options;
    const { node, directory } = context;
    const helloSubject = subjects.control(SenderRole.consensus, other, ControlOperation.hello);
    const member = (await requestHello(bus, frames, helloSubject, self.process, REPLY_TIMEOUT_MS))
      ?.member;
    if (member === undefined || member.clusterId === directory.identity.clusterId) return;
    if (!knowsAnotherDisk(member, node, directory.identity.disk)) return;
    const statusSubject = subjects.control(SenderRole.storage, node, ControlOperation.status);
    const storage = await tryRequestControl<StorageStatus>(
      bus,
      frames,
      statusSubject,
      {},
      REPLY_TIMEOUT_MS,
    );
    // Trust only a healthy local storage. An unhealthy one may still hold the other store's data,
    // so its figures say nothing about this store.
    if (storage?.healthy !== true) return;
    // A store counts as used because of its keys or its revision. Keys can be deleted again, but
    // the revision never decreases. So only the revision can end the checks for good.
    const isUsedEvenWithoutKeys = !isUnusedStore({ revision: storage.revision, keys: 0 });
    this.#isDoneChecking = isUsedEvenWithoutKeys;
    // The storage must have applied the whole log, because a pending entry may be a write.
    const hasAppliedWholeLog = storage.appliedIndex === sequencer.status().lastIndex;
    // Check the members again, because one may have been added during the requests.
    if (!isUnusedStore(storage) || !hasAppliedWholeLog || !this.#isOnlyMember) return;
    this.#isDoneChecking = true;
    await Promise.all([this.#options.stop(), directory.recordYieldedTo(other)]);
    logYielded(log, node, other);
  }
}

export function logYielded(log: EventLog, node: NodeId, other: string): void {
  log.event(
    'error',
    `${node} founded an empty store, but ${other} knows an older cluster in which another disk had this name, or it was removed: this member does not take part`,
    {
      consequence: 'the empty store holds no key, and accepts no request',
      remedy: howToReplace(node),
    },
  );
}

/**
 * Whether the other store has removed `node`, or knows it with a different disk. `founders` and
 * `admitted` map node names to disk names.
 */
function knowsAnotherDisk(
  { founders, admitted, removed = [] }: MemberHello,
  node: NodeId,
  disk: string,
): boolean {
  const knownDisk = new Map(Object.entries({ ...founders, ...admitted })).get(node);
  return removed.includes(node) || (knownDisk !== undefined && knownDisk !== disk);
}
