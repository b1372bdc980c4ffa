/** The hexadecimal bodies are those that 0.7.0 writes. */
import { FRAME_TAILS_LEVEL } from '@kvstore/state-machine';
import { chain, logIndex, nodeId } from '@kvstore/std';
import { decodePull } from './entries.ts';
import { FrameCodec, FrameKind, type SenderRole } from './frame.ts';
import { decodeBeacon, reportInLegacyPull, sealBeacon, sealReport } from './legacy-frames.ts';
import { decodeReport, type Report } from './report.ts';

function codec(role: SenderRole, level: number): FrameCodec {
  const sender = { role, name: 'node-1', incarnation: 1 };
  const frames = new FrameCodec({
    cluster: 'dev',
    group: 'g0',
    secret: new Uint8Array(32),
    sender,
  });
  frames.recordFeatureLevel(level);
  return frames;
}

test.each<[SenderRole, Report, string, string]>([
  ['storage', { kind: 'readers' }, 'node-2', '000000000000000000000000'],
  ['storage', { kind: 'space', level: 0 }, 'node-1', '000000000000000000000000'],
  ['storage', { kind: 'space', level: 3 }, 'node-1', '000000000000000000000003'],
  ['backup', { kind: 'log-hold', from: undefined }, 'node-1', '000000000000000000000000'],
  ['backup', { kind: 'log-hold', from: logIndex(9) }, 'node-2', '000000000000000900000000'],
])('a %s reports %j in a pull, until the level rises', (role, report, to, hex) => {
  const before = codec(role, FRAME_TAILS_LEVEL - 1);
  const { frame, body } = before.receive(sealReport(before, report), FrameKind.pull, decodePull)!;
  expect([frame.body.toHex(), frame.tail.length]).toEqual([hex, 0]);
  expect(reportInLegacyPull(body, frame.sender, nodeId(to))).toEqual(report);
  expect(
    reportInLegacyPull({ from: logIndex(1), maxBytes: 1 }, frame.sender, nodeId(to)),
  ).toBeUndefined();

  const after = codec(role, FRAME_TAILS_LEVEL);
  expect(after.receive(sealReport(after, report), FrameKind.report, decodeReport)?.body).toEqual(
    report,
  );
});

test('a beacon has its space and its flag in the body, until the level rises', () => {
  const known = {
    clusterTag: 7,
    applied: logIndex(4),
    durable: logIndex(2),
    chain: chain(5),
    nextDue: undefined,
    healthy: true,
    wallMs: 6,
    needs: logIndex(9),
    space: { volume: 1, flushBytes: 2, mergeBytes: 3 },
    cannotFlush: true,
  };
  const beacon = { ...known, featureLevel: FRAME_TAILS_LEVEL, pausesRemovals: true };
  const sentAt = (level: number) => {
    const frames = codec('storage', level);
    return frames.receive(sealBeacon(frames, beacon), FrameKind.beacon, decodeBeacon)!;
  };
  const { frame, body } = sentAt(FRAME_TAILS_LEVEL - 1);
  expect(frame.body.subarray(57).toHex()).toBe('000000010000000000000002000000000000000301');
  expect([body, frame.tail.length]).toEqual([known, 0]);
  expect(sentAt(FRAME_TAILS_LEVEL).body).toEqual(beacon);
});
