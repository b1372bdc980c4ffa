import { randomBytes } from 'node:crypto';
import { buffer } from 'node:stream/consumers';
import * as fc from 'fast-check';
import { BackupError } from '../backup-error.ts';
import { BackupKey } from './backup-key.ts';
import { compressFrame, FRAME_BYTES } from './frame-compression.ts';
import { ChecksumGuard } from './frame-guard.ts';
import { encodeObjectHeader, ObjectCompression, saltFor } from './object-header.ts';
import { readKeyId, openSealedObject } from './open.ts';
import { partsOf } from './parts.test-support.ts';
import { sealObject, type SealOptions } from './seal.ts';

const path = 'cluster/log/0000000000000001-0000000000000009';
const key = new BackupKey(new Uint8Array(32).fill(1));
const otherKey = new BackupKey(new Uint8Array(32).fill(2));
const text = Buffer.from('what was written');

const sealed = (content: Uint8Array, over: Partial<SealOptions> = {}) =>
  buffer(sealObject(partsOf(content), { path, key, ...over }));
const plain = { key: undefined };
const withAndWithoutKey = [{ key }, plain];
const opened = (bytes: Uint8Array, keys: readonly BackupKey[] = [key], partBytes?: number) =>
  buffer(openSealedObject(partsOf(bytes, partBytes), { path, keys }));

/** Incompressible data. */
const noise = (length: number): Buffer => randomBytes(length);

test.each([0, 1, FRAME_BYTES - 1, FRAME_BYTES, FRAME_BYTES + 1, 2 * FRAME_BYTES + 5])(
  '%i bytes round-trip, encrypted or not, compressed or not',
  async (length) => {
    const content = noise(length);
    for (const over of withAndWithoutKey) {
      for (const compression of [ObjectCompression.none, ObjectCompression.zstd]) {
        const parts = sealObject(partsOf(content, 300_007), { path, ...over, compression });
        const bytes = await buffer(parts);
        expect((await opened(bytes, [key], 70_001)).equals(content)).toBe(true);
      }
    }
  },
);

test('parts of any size, and empty ones, make no difference', async () => {
  const sizes = fc.array(fc.nat(40), { maxLength: 20 });
  await fc.assert(
    fc.property(sizes, fc.integer({ min: 1, max: 50 }), async (lengths, partBytes) => {
      async function* parts() {
        for (const length of lengths) yield new Uint8Array(length).fill(length);
      }
      const bytes = await buffer(sealObject(parts(), { path, key }));
      expect(await opened(bytes, [key], partBytes)).toEqual(await buffer(parts()));
    }),
    { numRuns: 50 },
  );
});

test('an encrypted object shows nothing of its content, and no two are alike', async () => {
  const [one, other] = [await sealed(text), await sealed(text)];
  expect(one.includes(text)).toBe(false);
  expect(one.subarray(-40)).not.toEqual(other.subarray(-40));
});

test('the header alone selects the right key among several', async () => {
  const bytes = await sealed(text);
  expect(await opened(bytes, [otherKey, key])).toEqual(text);
  expect(await readKeyId(partsOf(bytes, 10), path)).toBe(key.id);
  expect(await readKeyId(partsOf(await sealed(text, plain)), path)).toBeUndefined();
});

describe('refused, each with its own message', () => {
  const refusal = async (bytes: Uint8Array, keys?: readonly BackupKey[]): Promise<string> => {
    const error: unknown = await opened(bytes, keys).catch((thrown: unknown) => thrown);
    if (!(error instanceof BackupError)) throw new Error(`no BackupError: ${String(error)}`);
    expect(error.remedy).not.toBe('');
    return `${error.code}: ${error.message.replace(path, 'it')}`;
  };

  test('a missing or wrong key', async () => {
    const bytes = await sealed(text);
    expect(await refusal(bytes, [])).toBe(
      `WRONG_KEY: it is encrypted with the key ${key.id}, and no key is given`,
    );
    expect(await refusal(bytes, [otherKey])).toBe(
      `WRONG_KEY: it is encrypted with the key ${key.id}, and the configured keys are ${otherKey.id}`,
    );
  });

  test('a swapped object', async () => {
    for (const over of withAndWithoutKey) {
      const other = await sealed(text, { ...over, path: `${path}0` });
      expect(await refusal(other)).toBe(
        'DAMAGED: it holds another object, or its header is damaged',
      );
    }
  });

  test('a newer object', async () => {
    const bytes = await sealed(text);
    bytes[8] = 2;
    expect(await refusal(bytes)).toBe(
      'NEWER_FORMAT: it has the format 2, which this version of kvstore does not support',
    );
  });

  test('something else', async () => {
    expect(await refusal(Buffer.from('<html>Not found</html>'))).toBe(
      'DAMAGED: it is not a backup object',
    );
  });

  test('an unencrypted object where an encrypted one is expected', async () => {
    const parts = partsOf(await sealed(text, plain));
    const reading = buffer(openSealedObject(parts, { path, keys: [key], mustBeEncrypted: true }));
    await expect(reading).rejects.toMatchObject({ code: 'WRONG_KEY' });
  });

  test('an object that is truncated anywhere, or has trailing bytes', async () => {
    for (const over of withAndWithoutKey) {
      const bytes = await sealed(text, over);
      for (let length = 0; length < bytes.length; length++) {
        expect(await refusal(bytes.subarray(0, length))).toMatch(/^DAMAGED: it is truncated/);
      }
      expect(await refusal(Buffer.concat([bytes, text]))).toBe(
        'DAMAGED: it has data after its last frame',
      );
    }
  });

  test('an object that is truncated between two frames', async () => {
    const parts: Uint8Array[] = [];
    for await (const part of sealObject(partsOf(noise(FRAME_BYTES + 1)), { path, key }))
      parts.push(part);
    expect(parts).toHaveLength(3);
    expect(await refusal(Buffer.concat(parts.slice(0, 2)))).toBe(
      'DAMAGED: it is truncated: frame 1 is incomplete',
    );
    // As if the first frame were the last.
    const [header, first] = parts as [Buffer, Buffer];
    first[0] = (first[0] as number) | 0x80;
    expect(await refusal(Buffer.concat([header, first]))).toBe(
      'DAMAGED: it fails its checksum in frame 0',
    );
  });

  test('reordered frames', async () => {
    for (const over of withAndWithoutKey) {
      const parts: Uint8Array[] = [];
      const content = noise(2 * FRAME_BYTES + 1);
      for await (const part of sealObject(partsOf(content), { path, ...over })) parts.push(part);
      const [header, first, second, last] = parts as [Buffer, Buffer, Buffer, Buffer];
      expect(await refusal(Buffer.concat([header, second, first, last]))).toBe(
        'DAMAGED: it fails its checksum in frame 0',
      );
    }
  });

  test('any changed bit', async () => {
    for (const over of withAndWithoutKey) {
      const bytes = await sealed(text, over);
      for (let bit = 0; bit < bytes.length * 8; bit++) {
        const changed = Buffer.from(bytes);
        changed[bit >>> 3] = (changed[bit >>> 3] as number) ^ (1 << (bit & 7));
        expect(await refusal(changed)).toMatch(/^(DAMAGED|NEWER_FORMAT|WRONG_KEY): it /);
      }
    }
  });

  test('an oversized frame length, without buffering that much', async () => {
    const bytes = await sealed(text, plain);
    bytes.writeUInt32BE(0x7fff_ffff, 44);
    expect(await refusal(bytes)).toBe('DAMAGED: it fails its checksum in frame 0');
  });

  test('a frame that decompresses beyond the limit, is truncated, or is not zstd', async () => {
    const header = encodeObjectHeader({
      compression: ObjectCompression.zstd,
      keyId: undefined,
      salt: saltFor(path),
    });
    const bomb = await compressFrame(new Uint8Array(FRAME_BYTES + 1));
    const half = (await compressFrame(noise(1000))).subarray(0, 500);
    for (const packed of [bomb, half, text]) {
      const frame = new ChecksumGuard(header).seal(0, packed, true);
      expect(await refusal(Buffer.concat([header, frame]))).toBe(
        'DAMAGED: it cannot be decompressed in frame 0',
      );
    }
  });
});

test('if the source fails, the object is left without an end', async () => {
  async function* failing() {
    yield text;
    throw new Error('gone');
  }
  const parts: Uint8Array[] = [];
  const sealing = async () => {
    for await (const part of sealObject(failing(), { path, key })) parts.push(part);
  };
  await expect(sealing()).rejects.toThrow('gone');
  await expect(opened(Buffer.concat(parts))).rejects.toThrow('is truncated');
});

test('a reader that stops early closes the source', async () => {
  let isReleased = false;
  const bytes = await sealed(noise(3 * FRAME_BYTES));
  async function* source() {
    try {
      yield* partsOf(bytes, 1000);
    } finally {
      isReleased = true;
    }
  }
  for await (const _ of openSealedObject(source(), { path, keys: [key] })) break;
  expect(isReleased).toBe(true);
});
