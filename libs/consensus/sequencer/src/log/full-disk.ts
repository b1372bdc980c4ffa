/**
 * Tracks whether this member's disk is full, or too full for growing writes. Such a member should not lead while another one can,
 * because it would refuse writes that the others have room for. The state reaches the Raft core
 * through `MemberDisks`, and the other members through heartbeat responses. Faults found by the
 * disk probe (test writes) are handled the same way.
 *
 * The disk counts as full for another `yieldTicks` after space is freed. Otherwise leadership would
 * flap between nearly full disks, where each log compaction frees a little space.
 */
import { type DiskState, SpaceLevel } from '@kvstore/contract';
import type { RaftNode } from '@kvstore/raft';
import type { NodeId } from '@kvstore/std';
import type { MemberDisks } from '../members/member-disks.ts';
import type { MemberSpace } from './member-space.ts';
import type { SequencerConfig, SequencerOptions } from '../sequencer-options.ts';

type Options = Pick<SequencerOptions, 'node' | 'log' | 'probe' | 'clock' | 'onNotice'> & {
  readonly space: MemberSpace;
};

export class FullDisk {
  readonly #options: Options;
  readonly #raft: RaftNode;
  readonly #disks: MemberDisks;
  readonly #graceMs: number;
  #state: DiskState = 'ok';
  #lastFullAtMs: number | undefined;
  #handoverTarget: NodeId | undefined;

  constructor(
    options: Options,
    raft: RaftNode,
    disks: MemberDisks,
    { yieldTicks, tickMs }: Pick<SequencerConfig, 'yieldTicks' | 'tickMs'>,
  ) {
    this.#options = options;
    this.#raft = raft;
    this.#disks = disks;
    this.#graceMs = yieldTicks * tickMs;
  }

  get state(): DiskState {
    return this.#state;
  }

  /** Called on each tick, before the core's tick. */
  tick(): void {
    const { node, log, probe, space, clock } = this.#options;
    const nowMs = clock.monotonicMs();
    const isGraceOver =
      this.#lastFullAtMs !== undefined && nowMs - this.#lastFullAtMs >= this.#graceMs;
    const shortage = shortageAt(space.level);
    if (log.spaceError !== undefined || shortage !== undefined) this.#lastFullAtMs = nowMs;
    else if (isGraceOver) this.#lastFullAtMs = undefined;
    const state =
      probe?.fault ?? shortage ?? (this.#lastFullAtMs === undefined ? 'ok' : 'disk-full');
    if (state !== this.#state) this.#disks.set(node, state);
    this.#state = state;
  }

  /** Reports each handover attempt once. Called after the core's tick. */
  reportHandover(): void {
    const isFull = this.#lastFullAtMs !== undefined && this.#options.probe?.fault === undefined;
    const to = isFull ? this.#raft.status().transferringTo : undefined;
    if (to !== undefined && to !== this.#handoverTarget) {
      this.#options.onNotice?.({ kind: 'disk-full-hands-over', to });
    }
    this.#handoverTarget = to;
  }
}

function shortageAt(level: SpaceLevel): DiskState | undefined {
  if (level === SpaceLevel.critical) return 'space-critical';
  return level === SpaceLevel.low ? 'space-low' : undefined;
}
