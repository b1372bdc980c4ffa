/** What a follower tells its leader in the tail of an append or heartbeat response. */
import { converted, Field, tagged, tail } from '@kvstore/std';
import type { DiskFault } from './member-faults.ts';

/** `disk-full` means that the log cannot grow, or that the member was short of space a moment ago. */
export type DiskState = 'ok' | 'disk-full' | 'space-low' | 'space-critical' | DiskFault;

const DISK_CODES: Readonly<Record<DiskState, number>> = {
  ok: 0,
  'disk-full': 1,
  'disk-stalled': 2,
  'disk-failing': 3,
  'directory-missing': 4,
  'directory-replaced': 5,
  'space-low': 6,
  'space-critical': 7,
};
const DISK_STATES = Object.keys(DISK_CODES) as readonly DiskState[];

/** An unknown code counts as `ok`, because a refusal would also drop the Raft message. */
const DISK_STATE = converted<number, DiskState>(Field.u8, {
  fromStored: (code) => DISK_STATES.find((state) => DISK_CODES[state] === code) ?? 'ok',
  toStored: (state) => DISK_CODES[state],
});

export type FollowerState = ReturnType<typeof FOLLOWER_STATE.decode>;
const FOLLOWER_STATE = tail({
  /** Only heartbeat responses have it. Default: `ok`. */
  disk: tagged(1, DISK_STATE),
  /**
   * Whether the follower passes committed entries from its own log to the storage of its process. The
   * leader then sends a commit notice, instead of those entries a second time (ADR 34).
   */
  feedsStorage: tagged(2, Field.flag),
});

export const { encode: encodeFollowerState, decode: decodeFollowerState } = FOLLOWER_STATE;
