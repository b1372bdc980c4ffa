/**
 * Reads at a time. A listing finds out which revision a time has, and is checked against the times of the changes. The
 * caller's later reads, feeds and watches at that time must then equal those at that revision, whatever has happened
 * to leaders and clocks meanwhile.
 */
import type { Caller } from '../callers/caller.ts';
import { reads } from '../people.ts';
import type { State } from '../rules/change-log.ts';
import { drawPrefix } from './choices.ts';

/** Around the time of a change. The larger ones may reach past the last entry, or ahead of the clock. */
const OFFSETS_MS = [-1, 0, 0, 1, 5, 50];

/** gRPC gives a `Timestamp`. */
type WireTime = string | { readonly seconds: number; readonly nanos?: number };

export async function learnTime(caller: Caller, changedAt: WireTime): Promise<void> {
  const timeMs = millisecondsOf(changedAt) + caller.dice.pick(OFFSETS_MS);
  const [time, prefix] = [new Date(timeMs).toISOString(), drawPrefix(caller)];
  const request = { prefix, time, limit: 1, keys_only: true };
  const { call, reply } = await caller.send('List', request, [reads(prefix)]);
  const { revision = 0 } = reply ?? {};
  // The change log begins after the base.
  if (revision <= caller.scene.base) return;
  const mismatch = ({ log }: State) => log.times.mismatchOf(timeMs, revision);
  caller.observe(call, { revision, weakFrom: revision, ignoresExpiry: true, mismatch });
  caller.knownTime = { time, revision };
}

function millisecondsOf(time: WireTime): number {
  return typeof time === 'string'
    ? Date.parse(time)
    : time.seconds * 1_000 + (time.nanos ?? 0) / 1e6;
}
