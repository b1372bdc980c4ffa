/**
 * The forms that 0.7.0 uses in place of tails and reports, both of which it refuses (ADR 59). They are
 * sent until the store is known to have `FRAME_TAILS_LEVEL`, and are always read.
 *
 *   a follower's state   a code in the `restMs` of a Raft response
 *   a storage's report   a pull from index 0. To its own member, `maxBytes` is its disk's level
 *   a log hold           a backup service's pull of 0 bytes
 *   a beacon's tail      at the end of the body: `space` if it is set, and a u8 1 if `cannotFlush`
 *
 * Delete this file when the floor reaches that level. A process of this release then still sends
 * these forms between its start and its first beacon. Each fact is repeated, so they may be ignored.
 */
import { FRAME_TAILS_LEVEL } from '@kvstore/state-machine';
import { ByteReader, ByteWriter, logIndex, type NodeId, term } from '@kvstore/std';
import { type Beacon, BEACON, BEACON_SPACE, BEACON_TAIL } from './beacon.ts';
import { encodePull, type Pull } from './entries.ts';
import type { DiskState, FollowerState } from './follower-state.ts';
import { type FrameCodec, FrameKind, type Sender, SenderRole } from './frame.ts';
import { encodeReport, type Report } from './report.ts';
import { spaceLevelOf } from './space.ts';

export function sendsLegacyForms(frames: FrameCodec): boolean {
  return frames.featureLevel < FRAME_TAILS_LEVEL;
}

const DISK_CODES: Readonly<Record<Exclude<DiskState, 'ok'>, number>> = {
  'disk-full': 1,
  'disk-stalled': 3,
  'disk-failing': 4,
  'directory-missing': 5,
  'directory-replaced': 6,
  'space-low': 7,
  'space-critical': 8,
};
const FEEDS_STORAGE_CODE = 2;
const FOLLOWER_STATE_BY_CODE = new Map<number, FollowerState>([
  [FEEDS_STORAGE_CODE, { feedsStorage: true }],
  ...Object.entries(DISK_CODES).map(([disk, code]) => [code, { disk: disk as DiskState }] as const),
]);

export function legacyRestMs({ disk = 'ok', feedsStorage }: FollowerState): number {
  if (disk !== 'ok') return DISK_CODES[disk];
  return feedsStorage === true ? FEEDS_STORAGE_CODE : 0;
}

export function followerStateInLegacyRestMs(restMs: number): FollowerState | undefined {
  return FOLLOWER_STATE_BY_CODE.get(restMs);
}

export function sealReport(frames: FrameCodec, report: Report): Uint8Array {
  return sendsLegacyForms(frames)
    ? frames.seal(FrameKind.pull, term(0), encodePull(legacyPullOf(report)))
    : frames.seal(FrameKind.report, term(0), encodeReport(report));
}

function legacyPullOf(report: Report): Pull {
  if (report.kind === 'log-hold') return { from: report.from ?? logIndex(0), maxBytes: 0 };
  return { from: logIndex(0), maxBytes: report.kind === 'space' ? report.level : 0 };
}

export function reportInLegacyPull(
  { from, maxBytes }: Pull,
  sender: Sender,
  receiver: NodeId,
): Report | undefined {
  if (sender.role === SenderRole.backup) {
    return maxBytes === 0 ? { kind: 'log-hold', from: from === 0 ? undefined : from } : undefined;
  }
  if (from !== 0) return undefined;
  return sender.name === receiver
    ? { kind: 'space', level: spaceLevelOf(maxBytes) }
    : { kind: 'readers' };
}

const SPACE_BYTES = 4 + 8 + 8;
const CANNOT_FLUSH = Uint8Array.of(1);

export function sealBeacon(frames: FrameCodec, beacon: Beacon): Uint8Array {
  if (!sendsLegacyForms(frames)) {
    const tail = BEACON_TAIL.encode(beacon);
    return frames.seal(FrameKind.beacon, term(0), BEACON.encode(beacon), tail);
  }
  const writer = BEACON.write(new ByteWriter(), beacon);
  if (beacon.space !== undefined) BEACON_SPACE.write(writer, beacon.space);
  if (beacon.cannotFlush === true) writer.raw(CANNOT_FLUSH);
  return frames.seal(FrameKind.beacon, term(0), writer.finish());
}

/** Reads both forms. */
export function decodeBeacon(body: Uint8Array, tail: Uint8Array): Beacon {
  const reader = new ByteReader(body);
  const fields = BEACON.read(reader);
  const space = reader.remaining < SPACE_BYTES ? undefined : BEACON_SPACE.read(reader);
  const cannotFlush = reader.skipIfNext(CANNOT_FLUSH);
  reader.end();
  return { ...fields, space, ...(cannotFlush && { cannotFlush }), ...BEACON_TAIL.decode(tail) };
}
