import {
  encodeJson,
  encodeMessage,
  type Entry,
  JsonWriter,
  type MessageSchema,
  operationOf,
  ProtoWriter,
  writeEntryFields,
  writeEntryJson,
} from '@kvstore/api';
import { crc32c } from '@kvstore/std';
import { forSeeds } from '@kvstore/testing';
import * as fc from 'fast-check';
import { randomRecord, randomText } from './entry.test-support.ts';
import { checksumOf, entryOf, decodeKey, decodeKeys } from './entry.ts';

test('encoding an entry from its record gives the same bytes as the general codecs', async () => {
  const schema = operationOf('List').reply.byName.get('entries')?.type as MessageSchema<Entry>;
  const [json, protobuf] = [new JsonWriter(), new ProtoWriter()];
  await forSeeds(500, (dice) => {
    const [key, record] = [randomText(dice, 80), randomRecord(dice)];
    const message = entryOf('space', key, record);
    const bytes = Buffer.from(`<${key}>`);
    for (const given of [key, { bytes, from: 1, to: bytes.length - 1 }]) {
      writeEntryJson(json, 'space', given, record);
      expect(json.finish().toString()).toBe(encodeJson(schema, message));
      writeEntryFields(protobuf, 'space', given, record);
      expect(protobuf.finish().toString('hex')).toBe(
        encodeMessage(schema, message).toString('hex'),
      );
    }
  });
});

test('a checksum is shown in eight digits', async () => {
  await fc.assert(
    fc.property(fc.uint8Array(), (value) => {
      expect(checksumOf(value)).toBe(`crc32c:${crc32c(value).toString(16).padStart(8, '0')}`);
    }),
  );
  expect(checksumOf(new Uint8Array())).toBe('crc32c:00000000');
});

test('decoding keys together gives the same strings as decoding each', async () => {
  const key = fc.oneof(fc.string(), fc.string({ unit: 'binary' }));
  await fc.assert(
    fc.property(fc.array(key), fc.array(fc.string()), (any, ascii) => {
      for (const keys of [any, ascii]) {
        const bytes = keys.map((each) => new TextEncoder().encode(each));
        expect(decodeKeys(bytes)).toEqual(keys);
        expect(bytes.map(decodeKey)).toEqual(keys);
      }
    }),
  );
});
