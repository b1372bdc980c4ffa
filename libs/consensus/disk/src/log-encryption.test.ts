import { ByteWriter, crc32c, encodeUtf8, logIndex } from '@kvstore/std';
import type { Disk } from '@kvstore/std';
import type { Keyring } from '@kvstore/encryption';
import type { Entry } from '@kvstore/raft';
import {
  FaultyDisk,
  makeBase,
  makeEntries,
  ManualTimers,
  MemoryDisk,
  MemoryKeyring,
  stoppedClock,
} from '@kvstore/testing';
import { RECORD_HEADER_BYTES, recordBytes } from './log-record.ts';
import { openSegmentedLog } from './open-segmented-log.ts';
import { SEGMENT_HEADER_BYTES, segmentName } from './segment-header.ts';
import type { SegmentedLog, SegmentedLogOptions } from './segmented-log.ts';

const SEGMENT_BYTES = 8 * 1024;
const BASE_BYTES = 64 * 1024;
const MARKER = 'a marker in every body ';
const FIRST = `log/${segmentName(1)}`;
const none = logIndex(0);

function open(
  disk: Disk,
  keyring: Keyring | undefined,
  more: Partial<SegmentedLogOptions> = {},
): Promise<SegmentedLog> {
  const fixed = { directory: 'log', label: 'c/g0', segmentBytes: SEGMENT_BYTES };
  return openSegmentedLog({
    ...fixed,
    disk,
    keyring,
    clock: stoppedClock,
    timers: new ManualTimers(),
    ...more,
  });
}

async function openEncrypted(disk: Disk, keyring = new MemoryKeyring('a')): Promise<SegmentedLog> {
  const log = await open(disk, keyring);
  await log.encrypt();
  return log;
}

/** Three of these entries fit in one segment. */
function entriesAfter(previous: Entry | undefined, count: number, inTerm = 1): Entry[] {
  const bodies = Array.from({ length: count }, () => encodeUtf8(MARKER.repeat(50)));
  return makeEntries(previous, inTerm, bodies);
}

async function filesOf(disk: MemoryDisk): Promise<Record<string, Buffer>> {
  const names = await disk.list('log');
  return Object.fromEntries(names.map((name) => [name, Buffer.from(disk.peek(`log/${name}`))]));
}

/** The files that have the marker, or the chain of one of the entries. */
async function revealing(disk: MemoryDisk, entries: readonly Entry[]): Promise<string[]> {
  const chains = entries.map(({ chain }) => new ByteWriter().u64(chain).finish());
  const secrets = [encodeUtf8(MARKER), ...chains].map((bytes) => Buffer.from(bytes));
  const files = Object.entries(await filesOf(disk));
  const found = files.filter(([, bytes]) => secrets.some((secret) => bytes.includes(secret)));
  return found.map(([name]) => name);
}

async function readAll(log: SegmentedLog, after = 0): Promise<readonly Entry[]> {
  return log.read(logIndex(after + 1), Number.MAX_SAFE_INTEGER);
}

/** Ten entries, of which the first three are cut off. */
async function write(log: SegmentedLog): Promise<Entry[]> {
  const entries = entriesAfter(undefined, 10);
  await log.append(entries, none);
  await log.cut(makeBase(entries[2] as Entry));
  await log.close();
  return entries;
}

/** Cuts the log where `encrypt` asks for it. */
async function reseal(log: SegmentedLog): Promise<number> {
  const index = await log.encrypt();
  if (typeof index !== 'number') throw new Error(`no place for a cut: ${index}`);
  expect(log.findCutIndex(index, 0)).toBe(index);
  await log.cut(makeBase((await log.read(index, 0))[0] as Entry));
  expect(await log.encrypt()).toBe('none');
  return index;
}

test('no file of an encrypted log reveals a body or a chain, and the key decrypts everything', async () => {
  const disk = new MemoryDisk();
  const entries = await write(await openEncrypted(disk));
  expect(await revealing(disk, entries)).toEqual([]);
  const log = await open(disk, new MemoryKeyring('a'));
  expect(log.recovered.base).toEqual(makeBase(entries[2] as Entry));
  expect(await readAll(log, 3)).toEqual(entries.slice(3));
  expect(log.usage).toEqual({
    plaintextBytes: 0,
    bytesByMasterKey: { a: 3 * SEGMENT_BYTES + BASE_BYTES },
  });
  // The log needs no call of `encrypt` after a restart.
  const more = entriesAfter(entries.at(-1), 4);
  await log.append(more, none);
  await log.close();
  expect(await revealing(disk, more)).toEqual([]);
});

test('a keyring alone changes no byte of a log in plain text', async () => {
  const [keyed, plain] = [new MemoryDisk(), new MemoryDisk()];
  const entries = await write(await open(keyed, new MemoryKeyring()));
  await write(await open(plain, undefined));
  expect(await filesOf(keyed)).toEqual(await filesOf(plain));
  expect(await revealing(keyed, entries)).toContain('base');
});

describe.each([
  ['no key', undefined],
  ['another key', new MemoryKeyring('b')],
])('with %s', (_, keyring) => {
  test.each([
    ['a whole log', undefined, 0],
    ['a torn tail', segmentName(10), SEGMENT_BYTES - 100],
    ['a damaged record', segmentName(4), SEGMENT_HEADER_BYTES + 100],
    ['a damaged first header', segmentName(4), 20],
  ])('%s is refused, and nothing is written', async (_what, name, at) => {
    const memory = new MemoryDisk();
    await write(await openEncrypted(memory));
    if (name !== undefined) {
      const bytes = memory.peek(`log/${name}`).slice();
      bytes[at] = (bytes[at] as number) ^ 1;
      memory.damage(`log/${name}`, bytes);
    }
    const before = await filesOf(memory);
    const handler = jest.fn(() => Promise.resolve());
    await expect(
      open(memory, keyring, { onDamage: handler, onTornTail: handler }),
    ).rejects.toMatchObject({
      code: 'KEY_UNAVAILABLE',
      masterKey: 'a',
      message: expect.stringMatching(/master key a\b.*; \d.* still need that key/),
    });
    expect(handler).not.toHaveBeenCalled();
    expect(await filesOf(memory)).toEqual(before);
  });
});

test('a key service that returns another secret causes a refusal, not a repair', async () => {
  const disk = new MemoryDisk();
  const log = await openEncrypted(disk);
  await log.append(entriesAfter(undefined, 5), none);
  await log.close();
  const before = await filesOf(disk);
  const keyring = new MemoryKeyring('a');
  keyring.open = (wrapped) => Promise.resolve({ wrapped, secret: new Uint8Array(32) });
  const onDamage = (): Promise<void> => Promise.resolve();
  await expect(open(disk, keyring, { onDamage })).rejects.toMatchObject({ code: 'LOG_FOREIGN' });
  expect(await filesOf(disk)).toEqual(before);
});

test('a changed record is reported as damage, even with correct checksums', async () => {
  const disk = new MemoryDisk();
  const log = await openEncrypted(disk);
  await log.append(entriesAfter(undefined, 1), none);
  await log.close();
  const bytes = Buffer.from(disk.peek(FIRST));
  const seed = bytes.readUint32BE(SEGMENT_HEADER_BYTES - 4);
  const record = bytes.subarray(SEGMENT_HEADER_BYTES);
  record.writeUint8(record.readUint8(100) ^ 1, 100);
  const end = recordBytes(record.readUint32BE(8) & 0xff_ffff);
  record.writeUint32BE(crc32c(record.subarray(RECORD_HEADER_BYTES, end), seed), 12);
  record.writeUint32BE(crc32c(record.subarray(8, RECORD_HEADER_BYTES), seed), 4);
  disk.damage(FIRST, bytes);
  await expect(open(disk, new MemoryKeyring('a'))).rejects.toMatchObject({
    code: 'LOG_CORRUPT',
    message: expect.stringContaining('cannot be decrypted'),
  });
});

test('a write that is retried repeats its bytes', async () => {
  const disk = new MemoryDisk();
  const log = await openEncrypted(disk);
  const [first, second] = entriesAfter(undefined, 2) as [Entry, Entry];
  await log.append([first], none);
  disk.failSync('DISK_FULL', 0);
  const appended = log.append([second], none);
  while (log.spaceError === undefined) await new Promise((resolve) => setImmediate(resolve));
  const attempt = disk.peek(FIRST).slice();
  await log.requestSpace();
  await appended;
  expect(disk.peek(FIRST)).toEqual(attempt);
  await log.close();
});

test('a record that is written again after a crash has another nonce', async () => {
  const disk = new MemoryDisk();
  const log = await openEncrypted(disk);
  const [first, second] = entriesAfter(undefined, 2) as [Entry, Entry];
  await log.append([first], none);
  await log.close();
  const nonces = new Set<string>();
  for (const image of [disk.killImage(), disk.killImage()]) {
    const again = await open(image, new MemoryKeyring('a'));
    await again.append([second], none);
    await again.close();
    const body = SEGMENT_HEADER_BYTES + RECORD_HEADER_BYTES;
    for (const at of [body, body + recordBytes(first.body.length + 36)]) {
      nonces.add(
        image
          .peek(FIRST)
          .subarray(at, at + 12)
          .join(),
      );
    }
  }
  expect(nonces.size).toBe(3);
});

test('an idle log in plain text is encrypted by one cut', async () => {
  const disk = new MemoryDisk();
  const entries = await write(await open(disk, undefined));
  const log = await open(disk, new MemoryKeyring('a'));
  expect(log.usage.plaintextBytes).toBe(3 * SEGMENT_BYTES + BASE_BYTES);
  expect(await reseal(log)).toBe(10);
  expect(log.usage).toEqual({
    plaintextBytes: 0,
    bytesByMasterKey: { a: SEGMENT_BYTES + BASE_BYTES },
  });
  await log.close();
  expect(await revealing(disk, entries)).toEqual([]);
});

test('after a reseal the previous master key is not needed, even by an empty segment', async () => {
  const disk = new MemoryDisk();
  const entries = await write(await openEncrypted(disk));
  const log = await open(disk, new MemoryKeyring('b', ['a']));
  await reseal(log);
  await log.close();
  const next = await open(disk, new MemoryKeyring('c', ['b']));
  expect(await next.encrypt()).toBe('none');
  await next.close();
  const last = await open(disk, new MemoryKeyring('c'));
  expect(last.usage.bytesByMasterKey).toEqual({ c: SEGMENT_BYTES + BASE_BYTES });
  expect(last.recovered.last.chain).toBe(entries.at(-1)?.chain);
  await last.close();
});

test('a suffix that is replaced during a reseal moves the cut', async () => {
  const disk = new MemoryDisk();
  const log = await open(disk, new MemoryKeyring('a'));
  const entries = entriesAfter(undefined, 3);
  await log.append(entries, none);
  expect(await log.encrypt()).toBe(3);
  await log.append(entriesAfter(entries[1], 2, 2), none);
  expect(await reseal(log)).toBe(4);
  await log.close();
  expect(await revealing(disk, entries)).toEqual([]);
});

test('on a full disk, encryption leaves the room that was promised', async () => {
  const disk = new FaultyDisk(new MemoryDisk());
  disk.setSpace(BASE_BYTES + 2 * SEGMENT_BYTES + 1_000);
  const log = await open(disk, new MemoryKeyring('a'));
  const [first, second] = entriesAfter(undefined, 2) as [Entry, Entry];
  await log.append([first], none);
  expect(await log.encrypt()).toBe('new-segment');
  await log.append([second], none);
  disk.setSpace(Infinity);
  expect(await reseal(log)).toBe(2);
  await log.close();
});
