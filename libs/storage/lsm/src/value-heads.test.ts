import { openMemoryEngine, positionAt } from '@kvstore/testing';
import type { KeyRules } from './key-rules.ts';
import type { LsmEngine } from './lsm-engine.ts';

const STATE_KEY = Uint8Array.of(0);
const VERSIONS = 1;
const HEAD = { bytes: 20, level: 7 };
const TRAILER = { headerBytes: 8, payloadLengthAt: 4, bytesMax: 30, level: 9 };
const RULES: KeyRules = {
  filters: [{ begins: [VERSIONS], leavesOut: 8 }],
  history: {
    versions: { begins: VERSIONS, removed: [] },
    changes: { begins: 2 },
    state: { key: [...STATE_KEY], levelAt: 0, watermarkAt: 2, levelOfFormat2: 5 },
  },
  valueHeads: HEAD,
  valueTrailers: TRAILER,
};

/** Later revisions sort first. */
const versionKey = (revision: number) =>
  Uint8Array.of(VERSIONS, 9, ...Array<number>(7).fill(255), 255 - revision);
const NEWEST = Uint8Array.of(VERSIONS, 9, ...new Uint8Array(8));
const valueOf = (revision: number) => Uint8Array.from({ length: 3_000 }, (_, at) => at + revision);

let engine: LsmEngine;

beforeEach(async () => {
  engine = await openMemoryEngine({ config: { blockCacheBytes: 0 }, keys: RULES });
});
afterEach(() => engine.close());

async function writeAndFlush(
  revision: number,
  level: number,
  value = valueOf(revision),
): Promise<void> {
  engine.put(STATE_KEY, Uint8Array.of(0, level, ...new Uint8Array(8)));
  engine.put(versionKey(revision), value);
  engine.endEntry(positionAt(revision), 10);
  await engine.flush();
}

function fileReadsOf(read: () => unknown): number {
  read();
  const before = engine.fileReads;
  read();
  return engine.fileReads - before;
}

test('the head of a large value is read without its value file', async () => {
  for (const revision of [1, 2, 3]) await writeAndFlush(revision, HEAD.level);
  expect(engine.newestHead(NEWEST, 2)).toEqual({
    bytes: valueOf(3).subarray(0, HEAD.bytes),
    length: 3_000,
  });
  expect(fileReadsOf(() => engine.newestHead(NEWEST, 2))).toBe(1);
  expect(fileReadsOf(() => engine.newest(NEWEST, 2))).toBe(2);
  for (const revision of [1, 2, 3])
    expect(engine.get(versionKey(revision))).toEqual(valueOf(revision));
});

test('below the feature level, references stay as earlier versions read them', async () => {
  await writeAndFlush(1, HEAD.level - 1);
  expect(engine.newestHead(NEWEST, 2)).toEqual({ bytes: valueOf(1), length: 3_000 });
});

test.each([
  ['a short trailer', TRAILER.level, 2_987, 13, [2_995, 3_000]],
  ['the start of a long trailer', TRAILER.level, 2_000, HEAD.bytes, [2_008, 2_038]],
  ['no trailer beyond the value', TRAILER.level, 2_992, HEAD.bytes, undefined],
  ['no trailer below its level', TRAILER.level - 1, 2_987, HEAD.bytes, undefined],
])('a reference repeats %s', async (_, level, payloadBytes, headBytes, trailerBounds) => {
  const value = valueOf(1);
  new DataView(value.buffer).setUint32(TRAILER.payloadLengthAt, payloadBytes);
  await writeAndFlush(1, level, value);
  expect(engine.newestHead(NEWEST, 2)).toEqual({
    bytes: value.subarray(0, headBytes),
    trailer: trailerBounds && value.subarray(...trailerBounds),
    length: value.length,
  });
  expect(engine.get(versionKey(1))).toEqual(value);
});

test('a memtable reuses the memory of a flushed one, but not before the flush', async () => {
  const put = (revision: number): ArrayBufferLike | undefined => {
    engine.put(versionKey(revision), valueOf(revision));
    engine.endEntry(positionAt(revision), 10);
    return engine.get(versionKey(revision))?.buffer;
  };
  const first = put(1);
  const flushing = engine.flush();
  expect(put(2)).not.toBe(first);
  await flushing;
  await engine.flush();
  const reused = [put(3)];
  const flushingAgain = engine.flush();
  reused.push(put(4));
  await flushingAgain;
  expect(reused.some((buffer) => buffer === first)).toBe(true);
  for (const revision of [1, 2, 3, 4])
    expect(engine.get(versionKey(revision))).toEqual(valueOf(revision));
});
